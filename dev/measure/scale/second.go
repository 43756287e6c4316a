// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// The numbers are those of the busiest profile of etcd's robustness suite.
const (
	newcomers    = 8
	requestLimit = 200 * time.Millisecond
	watchLength  = 500 * time.Millisecond
	burst        = 1000 // requests that may begin at once; after them, one more may begin each millisecond
)

// second counts the requests that new members answer in their first second. Eight clients send a mix of requests, and eight
// more watch the same keys. Each opens a connection of its own. In the latencies, a request that has failed counts with
// its time limit, and one that is pending at the end with its time so far.
func second() figures {
	all := &tally{began: time.Now()}
	var end context.CancelFunc
	all.second, end = context.WithTimeout(ctx, time.Second)
	defer end()
	parallel(2*newcomers, 2*newcomers, func(i int) {
		c := &newcomer{tally: all, conn: connect(members[i%len(members)].Target()), random: rand.New(source(i))}
		defer c.conn.Close()
		c.kv = pb.NewKVClient(c.conn)
		for !all.over() {
			if i < newcomers {
				c.request()
			} else {
				c.watch()
			}
		}
	})
	return figures{"answered": all.answered, "late": all.late, "p50": quantile(all.times, 0.5), "p99": quantile(all.times, 0.99)}
}

// tally paces and counts the requests of all clients.
type tally struct {
	began  time.Time
	second context.Context
	begun  atomic.Int64

	lock           sync.Mutex
	times          []float64
	answered, late float64
}

func (t *tally) over() bool { return time.Since(t.began) >= time.Second }

// send returns whether the request was answered in time.
func (t *tally) send(request func(context.Context) error) bool {
	time.Sleep(time.Until(t.began.Add(time.Duration(t.begun.Add(1)-burst) * time.Millisecond)))
	if t.over() {
		return false
	}
	limited, cancel := context.WithTimeout(t.second, requestLimit)
	defer cancel()
	var err error
	took := millis(func() { err = request(limited) })
	t.lock.Lock()
	defer t.lock.Unlock()
	switch status.Code(err) {
	case codes.OK:
		t.answered++
	case codes.InvalidArgument, codes.Unimplemented:
		log.Fatal(err)
	default:
		if !t.over() {
			t.late++
			took = max(took, float64(requestLimit.Milliseconds()))
		}
	}
	t.times = append(t.times, took)
	return err == nil
}

type newcomer struct {
	*tally
	conn            *grpc.ClientConn
	kv              pb.KVClient
	random          *rand.Rand
	revision, lease int64
}

// request sends one of the mix: half are reads of ten small keys, and half are writes.
func (c *newcomer) request() {
	first := c.random.IntN(10)
	key := func(next int) []byte { return fmt.Appendf(nil, "/second/%d", (first+next)%10) }
	put := &pb.PutRequest{Key: key(0), Value: fmt.Append(nil, c.random.Uint32())}
	get, list, remove := &pb.RangeRequest{Key: key(0)}, below("/second"), &pb.DeleteRangeRequest{Key: key(1)}
	switch percent := c.random.IntN(100); {
	case percent < 25:
		get.Revision = c.sometimesOld()
		c.read(get)
	case percent < 38:
		list.Revision, list.KeysOnly = c.sometimesOld(), c.random.IntN(3) == 0
		c.read(list)
	case percent < 50:
		list.Revision, list.KeysOnly = c.sometimesOld(), c.random.IntN(3) == 0
		c.stream(list)
	case percent < 70:
		call(c, c.kv.Put, put)
	case percent < 75:
		call(c, c.kv.DeleteRange, remove)
	case percent < 85:
		call(c, c.kv.Txn, &pb.TxnRequest{Success: []*pb.RequestOp{
			{Request: &pb.RequestOp_RequestPut{RequestPut: put}},
			{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: remove}},
			{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key(2)}}},
			{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key(3)}}},
		}})
	case percent < 90:
		var seen int64
		for _, found := range c.read(get).GetKvs() {
			seen = found.ModRevision
		}
		call(c, c.kv.Txn, swap(put, seen))
	case percent < 95:
		if c.lease == 0 {
			c.lease = call(c, pb.NewLeaseClient(c.conn).LeaseGrant, &pb.LeaseGrantRequest{TTL: 7200}).GetID()
		}
		put.Lease = c.lease
		call(c, c.kv.Put, put)
	case c.lease != 0:
		call(c, pb.NewLeaseClient(c.conn).LeaseRevoke, &pb.LeaseRevokeRequest{ID: c.lease})
		c.lease = 0
	}
}

// sometimesOld returns the revision of the client's last read for two reads out of five, and otherwise 0.
func (c *newcomer) sometimesOld() int64 {
	if c.random.IntN(5) < 2 {
		return c.revision
	}
	return 0
}

func (c *newcomer) read(request *pb.RangeRequest) *pb.RangeResponse {
	response := call(c, c.kv.Range, request)
	c.revision = max(c.revision, response.GetHeader().GetRevision())
	return response
}

func (c *newcomer) stream(request *pb.RangeRequest) {
	c.send(func(limited context.Context) error {
		parts, err := c.kv.RangeStream(limited, request)
		for err == nil {
			if _, err = parts.Recv(); err == io.EOF {
				return nil
			}
		}
		return err
	})
}

// watch reads the revision, and then receives the events from a revision near it for half a second.
func (c *newcomer) watch() {
	if c.read(&pb.RangeRequest{Key: probe}) == nil {
		return
	}
	limited, cancel := context.WithTimeout(c.second, watchLength)
	defer cancel()
	events, err := watchBelow(limited, c.conn, "/second", max(1, c.revision+c.random.Int64N(201)-100))
	for err == nil {
		_, err = events.Recv()
	}
}

// call returns nil for a request that was not answered in time.
func call[Q, R any](c *newcomer, method func(context.Context, *Q, ...grpc.CallOption) (*R, error), request *Q) (response *R) {
	c.send(func(limited context.Context) (err error) {
		response, err = method(limited, request)
		return err
	})
	return response
}
