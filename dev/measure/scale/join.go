// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

const (
	blobs        = "/blobs"
	joinClients  = 64
	joinRate     = 800 // puts per second
	pollInterval = 100 * time.Millisecond
)

// fill writes the store of the load join. Each key is a put of its own, so that the Raft log is as long as in a real store.
func fill() figures {
	parallel(joinClients, *keys, func(i int) { insistOnPut(blob(i, i)) })
	return figures{}
}

// join overwrites keys at a fixed rate, and times each put from when it was due. It prints an empty line, and its caller starts
// a new member and closes the standard input. From then on it measures the puts, and the time until that member has caught up.
// The figure caught_up is 0 if the time limit came first.
func join() figures {
	var measuring, done atomic.Bool
	var pending sync.WaitGroup
	var lock sync.Mutex
	var times []float64
	var next atomic.Int64
	began := time.Now()
	for range joinClients {
		pending.Go(func() {
			for !done.Load() {
				n := int(next.Add(1))
				put := blob(int(source(n).Uint64()%uint64(*keys)), *keys+n)
				due := began.Add(time.Duration(n) * time.Second / joinRate)
				time.Sleep(time.Until(due))
				insistOnPut(put)
				if measuring.Load() {
					lock.Lock()
					times = append(times, float64(time.Since(due).Microseconds())/1000)
					lock.Unlock()
				}
			}
		})
	}
	time.Sleep(2 * time.Second)
	fmt.Println()
	must(io.Copy(io.Discard, os.Stdin))
	measuring.Store(true)
	learner, result := connect(*joiner), figures{"caught_up": 0}
	result["time"] = millis(func() {
		limited, cancel := context.WithTimeout(ctx, time.Duration(*seconds*float64(time.Second)))
		defer cancel()
		for result["caught_up"] == 0 && limited.Err() == nil {
			time.Sleep(pollInterval)
			if hasCaughtUp(limited, learner) {
				result["caught_up"] = 1
			}
		}
	})
	done.Store(true)
	pending.Wait()
	if result["caught_up"] == 1 {
		all := below(blobs)
		all.CountOnly, all.Serializable = true, true
		expect(*keys, int(must(pb.NewKVClient(learner).Range(ctx, all)).Count))
	}
	result["p99"] = quantile(times, 0.99)
	return result
}

// hasCaughtUp returns whether a member has applied all but the puts of the last second.
func hasCaughtUp(limited context.Context, member *grpc.ClientConn) bool {
	own, err := pb.NewMaintenanceClient(member).Status(limited, &pb.StatusRequest{})
	if err != nil {
		return false
	}
	leader, err := pb.NewMaintenanceClient(cluster).Status(limited, &pb.StatusRequest{})
	return err == nil && own.RaftAppliedIndex+joinRate > leader.RaftAppliedIndex
}

// blob has a random value, which no storage engine can compress.
func blob(n, seed int) *pb.PutRequest {
	put := &pb.PutRequest{Key: fmt.Appendf(nil, "%s/%033d", blobs, n), Value: make([]byte, *size)}
	must(source(seed).Read(put.Value))
	return put
}

func insistOnPut(put *pb.PutRequest) {
	insist(func(limited context.Context) error {
		_, err := kv.Put(limited, put)
		return err
	})
}
