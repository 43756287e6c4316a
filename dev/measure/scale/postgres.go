// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"log"
	"math/rand/v2"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// The loads of dev/measure/postgres write below this folder, which is new for each process.
var ownFolder = fmt.Sprintf("/registry/%x", rand.Uint64())

// createKey creates a key as Kubernetes does, since kine takes no other shape of transaction. It returns the revision.
func createKey(member, n int) int64 {
	key := fmt.Appendf(nil, "%s/%d", ownFolder, n)
	response := must(pb.NewKVClient(members[member%len(members)]).Txn(ctx, &pb.TxnRequest{
		Compare: []*pb.Compare{{Key: key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{}}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value(source(n), *size)}}}},
	}))
	if !response.Succeeded {
		log.Fatalf("%s exists", key)
	}
	return response.Header.Revision
}

func timeEach(clients int, work func(i int)) figures {
	times := make([]float64, *requests)
	took := millis(func() { parallel(clients, len(times), func(i int) { times[i] = millis(func() { work(i) }) }) })
	return figures{"throughput": float64(len(times)) * 1000 / took, "p50": quantile(times, 0.5)}
}

func manyCreates() figures { return timeEach(64, func(i int) { createKey(i, i) }) }

func singleCreates() figures { return timeEach(1, func(i int) { createKey(0, i) }) }

func singleGets() figures {
	createKey(0, 0)
	return timeEach(1, func(int) {
		expect(1, len(must(pb.NewKVClient(members[0]).Range(ctx, &pb.RangeRequest{Key: []byte(ownFolder + "/0")})).Kvs))
	})
}

// watchDelay measures from the start of a write to its event on another member. The writes do not wait for their events, so they
// fall evenly into a server's polling interval.
func watchDelay() figures {
	watched, stream := below(ownFolder), must(pb.NewWatchClient(members[1]).Watch(ctx))
	request := &pb.WatchCreateRequest{Key: watched.Key, RangeEnd: watched.RangeEnd, StartRevision: createKey(0, -1) + 1}
	must(0, stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}}))
	must(stream.Recv())
	starts := make(chan time.Time, *requests)
	go func() {
		for i := range *requests {
			time.Sleep(20 * time.Millisecond)
			starts <- time.Now()
			createKey(0, i)
		}
	}()
	var times []float64
	for len(times) < *requests {
		response := must(stream.Recv())
		if response.Canceled {
			log.Fatal("the watch was canceled")
		}
		for range response.Events {
			times = append(times, float64(time.Since(<-starts).Microseconds())/1000)
		}
	}
	return figures{"p50": quantile(times, 0.5)}
}

// mutexTurns lets twelve sessions of etcd's client contend for one lock.
func mutexTurns() figures {
	idle := make(chan *concurrency.Mutex, 12)
	for i := range cap(idle) {
		client := must(clientv3.NewFromURL(members[i%len(members)].Target()))
		session := must(concurrency.NewSession(client))
		defer session.Close()
		idle <- concurrency.NewMutex(session, ownFolder)
	}
	return timeEach(cap(idle), func(int) {
		mutex := <-idle
		must(0, mutex.Lock(ctx))
		must(0, mutex.Unlock(ctx))
		idle <- mutex
	})
}

// keepLeases lets etcd's client renew leases with a TTL of 10 s, on one stream per member, and counts those that survive.
func keepLeases() figures {
	var clients []*clientv3.Client
	for _, member := range members {
		clients = append(clients, must(clientv3.NewFromURL(member.Target())))
	}
	parallel(64, *leases, func(i int) {
		client := clients[i%len(clients)]
		id := must(client.Grant(ctx, 10)).ID
		renewals := must(client.KeepAlive(ctx, id))
		go func() {
			for range renewals {
			}
		}()
		must(client.Put(ctx, fmt.Sprintf("%s/%d", ownFolder, i), "", clientv3.WithLease(id)))
	})
	time.Sleep(time.Duration(*seconds * float64(time.Second)))
	return figures{"alive": float64(countBelow(ownFolder))}
}
