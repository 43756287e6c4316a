// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"golang.org/x/sys/unix"
)

const timeout = 2 * time.Second

// worker repeats one kind of work on one goroutine.
type worker struct {
	*clientv3.Client
	name    string
	history *os.File
	random  *rand.Rand
	ending  context.Context
	writes  int
	watched int64 // the last revision that the watch has delivered
}

func runClients(path string, seed uint64, pace int, password, authority, identity string, endpoints []string) {
	config := clientv3.Config{Logger: zap.NewNop(), DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: timeout}
	if password != "" {
		config.Username, config.Password = "app", password
	}
	if authority != "" {
		own := must(tls.LoadX509KeyPair(identity, identity))
		config.TLS = &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool()}
		config.TLS.RootCAs.AppendCertsFromPEM(must(os.ReadFile(authority)))
	}
	connect := func(endpoints ...string) *clientv3.Client {
		config.Endpoints = endpoints
		return must(clientv3.New(config))
	}
	history := must(os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0))
	ending, end := context.WithCancel(context.Background())
	var running sync.WaitGroup
	count := uint64(0)
	start := func(client *clientv3.Client, kind string, pauseMillis int, step func(*worker)) {
		count++
		w := &worker{Client: client, name: fmt.Sprint("go-", kind, "-", count), history: history, ending: ending}
		w.random = rand.New(rand.NewPCG(seed, count))
		running.Go(func() {
			for ending.Err() == nil {
				step(w)
				w.pause(pauseMillis)
			}
		})
	}
	for _, endpoint := range endpoints { // these clients stay with a member that is cut off
		start(connect(endpoint), "register", 50*pace*len(endpoints), (*worker).register)
	}
	for range 2 {
		client := connect(endpoints...)
		start(client, "watch", 500, (*worker).watch)
		start(client, "bank", 800*pace, (*worker).bank)
		start(client, "lease", 1000*pace, (*worker).lease)
		start(client, "lock", 1500*pace, (*worker).lock)
		start(client, "bulk", 1500, (*worker).bulk)
	}
	must(io.Copy(io.Discard, os.Stdin))
	end()
	running.Wait()
}

func now() int64 {
	var at unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &at); err != nil {
		log.Fatal(err)
	}
	return at.Nano()
}

func (w *worker) pause(millisMax int) {
	time.Sleep(time.Duration(w.random.IntN(millisMax)) * time.Millisecond)
}

func (w *worker) newValue() string {
	w.writes++
	return fmt.Sprint(w.name, "#", w.writes)
}

// call records a call, and returns whether it has succeeded. The call adds its results to the record.
func (w *worker) call(entry record, call func(context.Context, *record) error) bool {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	entry.Client, entry.Start, entry.Outcome = w.name, now(), ok
	if err := call(ctx, &entry); err != nil {
		entry.Outcome, entry.Error = unknown, err.Error()
		if strings.Contains(entry.Error, "prefix quota exceeded") {
			entry.Outcome = failed
		}
	}
	entry.End = now()
	must(w.history.Write(append(must(json.Marshal(entry)), '\n')))
	return entry.Outcome == ok
}

func (w *worker) note(entry record) {
	w.call(entry, func(context.Context, *record) error { return nil })
}

func (w *worker) put(key, padding string, options ...clientv3.OpOption) bool {
	return w.call(record{Kind: "put", Key: key, Value: w.newValue()}, func(ctx context.Context, r *record) error {
		response, err := w.Put(ctx, key, r.Value+padding, options...)
		if err == nil {
			r.Revision = response.Header.Revision
		}
		return err
	})
}

func commit(txn clientv3.Txn, r *record) error {
	response, err := txn.Commit()
	if err == nil && response.Succeeded {
		r.Revision = response.Header.Revision
	} else if err == nil {
		r.Outcome = failed
	}
	return err
}

// register reads a register, and then often writes it. The registers change every 30 s, which bounds the checker's work.
func (w *worker) register() {
	key, seen := fmt.Sprint(registers, now()/int64(30*time.Second), "/", w.random.IntN(3)), ""
	w.call(record{Kind: "get", Key: key}, func(ctx context.Context, r *record) error {
		response, err := w.Get(ctx, key)
		if err == nil {
			for _, found := range response.Kvs {
				seen = string(found.Value)
			}
			r.Seen, r.Revision = seen, response.Header.Revision
		}
		return err
	})
	switch w.random.IntN(4) {
	case 0:
		w.put(key, "")
	case 1:
		unchanged := clientv3.Compare(clientv3.Value(key), "=", seen)
		if seen == "" {
			unchanged = clientv3.Compare(clientv3.Version(key), "=", 0)
		}
		w.call(record{Kind: "swap", Key: key, Expected: seen, Value: w.newValue()}, func(ctx context.Context, r *record) error {
			response, err := w.Txn(ctx).If(unchanged).Then(clientv3.OpGet(key), clientv3.OpPut(key, r.Value)).Else(clientv3.OpGet(key)).Commit()
			if err == nil {
				for _, found := range response.Responses[0].GetResponseRange().Kvs {
					r.Seen = string(found.Value)
				}
				r.Revision = response.Header.Revision
			}
			return err
		})
	}
}

// bank adds up the balances, and then moves an amount between two accounts unless either has changed.
func (w *worker) bank() {
	var list *clientv3.GetResponse
	var balances []int64
	if !w.call(record{Kind: "audit"}, func(ctx context.Context, r *record) (err error) {
		if list, err = w.Get(ctx, bank, clientv3.WithPrefix()); err == nil {
			for i, account := range list.Kvs {
				balances = append(balances, must(strconv.ParseInt(string(account.Value), 10, 64)))
				r.Number += balances[i]
			}
			r.Revision = list.Header.Revision
		}
		return err
	}) || len(balances) != accounts {
		return
	}
	var unchanged []clientv3.Cmp
	var puts []clientv3.Op
	amount := 1 + w.random.Int64N(50)
	for _, i := range w.random.Perm(accounts)[:2] {
		key := string(list.Kvs[i].Key)
		unchanged = append(unchanged, clientv3.Compare(clientv3.ModRevision(key), "=", list.Kvs[i].ModRevision))
		puts = append(puts, clientv3.OpPut(key, fmt.Sprint(balances[i]+amount)))
		amount = -amount
	}
	w.call(record{Kind: "transfer"}, func(ctx context.Context, r *record) error {
		return commit(w.Txn(ctx).If(unchanged...).Then(puts...), r)
	})
}

// lease writes a key with a lease, renews the lease, and then revokes or abandons it.
func (w *worker) lease() {
	key, id := root+"lease/"+w.newValue(), clientv3.NoLease
	alive := w.call(record{Kind: "lease", Key: key}, func(ctx context.Context, r *record) error {
		response, err := w.Grant(ctx, 2+w.random.Int64N(3))
		if err == nil {
			id, r.Number = response.ID, response.TTL
		}
		return err
	}) && w.put(key, "", clientv3.WithLease(id))
	for alive && w.random.IntN(3) > 0 && w.ending.Err() == nil {
		w.pause(1500)
		w.call(record{Kind: "lease", Key: key}, func(ctx context.Context, r *record) error {
			response, err := w.KeepAliveOnce(ctx, id)
			if err == nil {
				r.Number = response.TTL
			}
			return err
		})
	}
	if alive && w.random.IntN(2) == 0 {
		w.call(record{Kind: "revoke", Key: key}, func(ctx context.Context, _ *record) error {
			_, err := w.Revoke(ctx, id)
			return err
		})
	}
}

// lock takes the lock and writes under its guard. Some holders stall, so that their lease may expire before they write.
func (w *worker) lock() {
	var session *concurrency.Session
	var mutex *concurrency.Mutex
	var token int64
	held := w.call(record{Kind: "lock"}, func(ctx context.Context, r *record) error {
		lease, err := w.Grant(ctx, 2)
		if err != nil {
			return err
		}
		session = must(concurrency.NewSession(w.Client, concurrency.WithLease(lease.ID), concurrency.WithTTL(2)))
		mutex = concurrency.NewMutex(session, root+"lock")
		if err = mutex.Lock(ctx); err == nil {
			owner := mutex.IsOwner()
			token = owner.GetCompare().GetCreateRevision()
			r.Number = token
		}
		return err
	})
	if held && w.random.IntN(20) == 0 {
		session.Orphan()
		w.pause(5000)
	}
	if held {
		w.call(record{Kind: "fenced", Key: root + "fenced", Value: w.newValue(), Number: token}, func(ctx context.Context, r *record) error {
			return commit(w.Txn(ctx).If(mutex.IsOwner()).Then(clientv3.OpPut(r.Key, r.Value)), r)
		})
	}
	if session != nil {
		_ = session.Close() // otherwise the lease expires
	}
}

// bulk fills the WAL and the store with large values, and a prefix up to its quota.
func (w *worker) bulk() {
	padding := make([]byte, w.random.IntN(60_000))
	for i := range padding {
		padding[i] = byte('!' + w.random.IntN(90))
	}
	w.put(fmt.Sprint(root, "large/", w.random.IntN(50)), " "+string(padding))
	w.put(root+"flood/"+w.newValue(), "")
	if w.random.IntN(40) == 0 {
		w.call(record{Kind: "delete"}, func(ctx context.Context, _ *record) error {
			_, err := w.Delete(ctx, root+"flood/", clientv3.WithPrefix())
			return err
		})
	}
}

// watch continues after the last delivered revision, for a random time. Only a compaction lets it miss events.
func (w *worker) watch() {
	if w.watched == 0 {
		w.watched = 1 // the revision of an empty store
	}
	ctx, cancel := context.WithTimeout(w.ending, time.Duration(1+w.random.IntN(40))*time.Second)
	defer cancel()
	if w.random.IntN(2) == 0 {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	for response := range w.Watch(ctx, root, clientv3.WithPrefix(), clientv3.WithRev(w.watched+1)) {
		if response.CompactRevision != 0 {
			w.call(record{Kind: "read of compacted", Revision: w.watched + 1}, func(ctx context.Context, r *record) error {
				_, err := w.Get(ctx, root, clientv3.WithRev(max(r.Revision, response.CompactRevision-1)))
				return err
			})
			w.watched = response.CompactRevision
			w.note(record{Kind: "compacted", Revision: w.watched})
		}
		var events []string
		for i, event := range response.Events {
			text := string(event.Kv.Key)
			if value, _, _ := strings.Cut(string(event.Kv.Value), " "); event.Type == clientv3.EventTypePut {
				text += "=" + value
			}
			events, w.watched = append(events, text), event.Kv.ModRevision
			if i+1 == len(response.Events) || response.Events[i+1].Kv.ModRevision != w.watched {
				w.note(record{Kind: "event", Revision: w.watched, Events: events})
				events = nil
			}
		}
	}
}
