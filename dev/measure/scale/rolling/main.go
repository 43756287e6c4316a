// SPDX-License-Identifier: Apache-2.0

// Command rolling is the load of dev/test/rolling. With etcd's client, it writes and reads, watches all keys and holds a lock,
// until its standard input ends. It exits with 0 if no request has failed or was applied twice, and no event or lock was lost.
//
//	rolling CERTIFICATE KEY ENDPOINT...
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

const (
	clients = 6
	writers = 24
	prefix  = "go/"
	limit   = 30 * time.Second
)

var (
	ctx    = context.Background()
	faults atomic.Int64
)

func main() {
	log.SetFlags(log.Ltime | log.Lmicroseconds | log.LUTC)
	own, authority := must(tls.LoadX509KeyPair(os.Args[1], os.Args[2])), x509.NewCertPool()
	authority.AddCert(own.Leaf)
	security := &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: authority}
	var all []*clientv3.Client
	for range clients {
		all = append(all, must(clientv3.New(clientv3.Config{Endpoints: os.Args[3:], TLS: security, Logger: zap.NewNop()})))
	}
	session := must(concurrency.NewSession(all[0], concurrency.WithTTL(10)))
	lock := concurrency.NewMutex(session, "lock")
	if err := lock.Lock(ctx); err != nil {
		log.Fatal(err)
	}
	events := make(chan int, 1)
	go func() { events <- watch(all[1], lock.Header().Revision) }()

	var ending atomic.Bool
	var running sync.WaitGroup
	times := make([][]time.Duration, writers)
	for writer := range writers {
		running.Go(func() { times[writer] = write(all[writer%clients], writer, &ending) })
	}
	fmt.Println("started")
	must(io.Copy(io.Discard, os.Stdin))
	ending.Store(true)
	running.Wait()

	last, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if !must(all[0].Txn(last).If(lock.IsOwner()).Commit()).Succeeded {
		fault("the lock was lost")
	}
	must(all[0].Put(last, "end", ""))
	puts := slices.Sorted(slices.Values(slices.Concat(times...)))
	select {
	case seen := <-events:
		if seen != len(puts) {
			fault("%d puts have succeeded, and the watch has reported %d", len(puts), seen)
		}
	case <-last.Done():
		fault("the watch has not reported the last put")
	}
	fast, _ := slices.BinarySearch(puts, 300*time.Millisecond)
	fmt.Printf("%d faults; %d puts: median %v, p99 %v, slowest %v, %d over 300 ms\n", faults.Load(), len(puts),
		puts[len(puts)/2], puts[len(puts)*99/100], puts[len(puts)-1], len(puts)-fast)
	if faults.Load() > 0 {
		os.Exit(1)
	}
}

// write puts each key once, reads some of them back, and returns the durations of the successful puts.
func write(client *clientv3.Client, writer int, ending *atomic.Bool) (times []time.Duration) {
	for i := 0; !ending.Load(); i++ {
		key, begin := fmt.Sprint(prefix, writer, "/", i), time.Now()
		limited, cancel := context.WithTimeout(ctx, limit)
		_, err := client.Put(limited, key, "value")
		if err == nil {
			times = append(times, time.Since(begin).Round(100*time.Microsecond))
		}
		if err == nil && i%4 == 0 {
			var read *clientv3.GetResponse
			if read, err = client.Get(limited, key); err == nil && read.Count != 1 {
				fault("%s is missing after its put", key)
			}
		}
		if err != nil {
			fault("a request for %s has failed after %v: %v", key, time.Since(begin), err)
		}
		cancel()
		time.Sleep(20*time.Millisecond - time.Since(begin)) // leaves CPU time to the member that starts
	}
	return times
}

// watch checks all revisions after the given one, up to the key "end", and returns the number of the writers' puts.
func watch(client *clientv3.Client, revision int64) (puts int) {
	for response := range client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(revision+1)) {
		for _, event := range response.Events {
			key := string(event.Kv.Key)
			if event.Kv.ModRevision != revision && event.Kv.ModRevision != revision+1 {
				fault("the watch has reported revision %d after %d", event.Kv.ModRevision, revision)
			}
			revision = event.Kv.ModRevision
			if event.Kv.Version > 1 {
				fault("the put of %s was applied twice", key)
			}
			if key == "end" {
				return puts
			} else if strings.HasPrefix(key, prefix) {
				puts++
			}
		}
	}
	fault("the watch has ended at revision %d", revision)
	return puts
}

func fault(format string, values ...any) {
	faults.Add(1)
	log.Printf(format, values...)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
