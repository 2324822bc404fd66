// etcd's load generator. systems/generator.ts describes its commands.
// Windows call the gRPC stubs directly, which is cheaper than clientv3. The probe uses clientv3.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"math/rand"
	"net/url"
	"os"
	"runtime/debug"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// Reads of etcd 3.4 get slower with the largest batch written so far, so the fill writes gently.
const fillOutstanding = 8

var stdin = bufio.NewScanner(os.Stdin)
var background = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal("etcd's load generator: ", err)
	}
	return value
}

type command struct{ url.Values }

func (c command) number(name string) int { return must(strconv.Atoi(c.Get(name))) }

func (c command) sleep(name string) { time.Sleep(time.Duration(c.number(name)) * time.Millisecond) }

func (c command) dial() *grpc.ClientConn {
	return must(grpc.Dial(c.Get("leader"), grpc.WithInsecure(), grpc.WithBlock()))
}

func (c command) data() (keys [][]byte, value []byte) {
	keys = make([][]byte, c.number("keys"))
	for index := range keys {
		keys[index] = []byte(fmt.Sprintf("key:%012d", index))
	}
	value = make([]byte, c.number("valueBytes"))
	rand.Read(value)
	return
}

func startLanes(count int, work func(lane int)) *sync.WaitGroup {
	var lanes sync.WaitGroup
	lanes.Add(count)
	for lane := 0; lane < count; lane++ {
		go func(lane int) { work(lane); lanes.Done() }(lane)
	}
	return &lanes
}

func fill(c command) {
	keys, value := c.data()
	connection := c.dial()
	defer connection.Close()
	startLanes(fillOutstanding, func(lane int) {
		for index := lane; index < len(keys); index += fillOutstanding {
			must(pb.NewKVClient(connection).Put(background, &pb.PutRequest{Key: keys[index], Value: value}))
		}
	}).Wait()
	fmt.Println(len(keys))
}

func window(c command) {
	keys, value := c.data()
	stubs := make([]pb.KVClient, c.number("connections"))
	for index := range stubs {
		connection := c.dial()
		defer connection.Close()
		stubs[index] = pb.NewKVClient(connection)
	}
	isPut := c.Get("op") == "put"
	succeeds := func(stub pb.KVClient, key []byte) bool {
		if isPut {
			_, err := stub.Put(background, &pb.PutRequest{Key: key, Value: value})
			return err == nil
		}
		reply, err := stub.Range(background, &pb.RangeRequest{Key: key})
		return err == nil && len(reply.Kvs) == 1 && len(reply.Kvs[0].Value) == len(value)
	}
	var hasBegun, isOver atomic.Bool
	var ops, errors atomic.Int64
	laneMs := make([][]float64, c.number("outstanding"))
	lanes := startLanes(len(laneMs), func(lane int) {
		for {
			sent := time.Now()
			isGood := succeeds(stubs[lane%len(stubs)], keys[rand.Intn(len(keys))])
			switch {
			case !hasBegun.Load():
			case isGood:
				laneMs[lane] = append(laneMs[lane], time.Since(sent).Seconds()*1000)
			default:
				errors.Add(1)
			}
			if isOver.Load() {
				return
			}
			if isGood && hasBegun.Load() {
				ops.Add(1)
			}
		}
	})
	c.sleep("warmUpMs")
	fmt.Println("START")
	start := time.Now()
	hasBegun.Store(true)
	c.sleep("windowMs")
	isOver.Store(true)
	seconds := time.Since(start).Seconds()
	fmt.Println("END")
	lanes.Wait()
	printResult(seconds, ops.Load(), errors.Load(), laneMs)
}

func printResult(seconds float64, ops, errors int64, laneMs [][]float64) {
	var ms []float64
	for _, lane := range laneMs {
		ms = append(ms, lane...)
	}
	sort.Float64s(ms)
	at := func(permille int) float64 {
		if len(ms) == 0 {
			return 0
		}
		return ms[(len(ms)*permille-1)/1000]
	}
	fmt.Printf(`{"secs":%f,"ops":%d,"errors":%d,"p50":%f,"p99":%f,"p999":%f,"max":%f}`+"\n",
		seconds, ops, errors, at(500), at(990), at(999), at(1000))
}

func probe(c command) {
	quiet := zap.NewProductionConfig()
	quiet.Level.SetLevel(zap.FatalLevel)
	client := must(clientv3.New(clientv3.Config{Endpoints: strings.Split(c.Get("endpoints"), ","), LogConfig: &quiet}))
	defer client.Close()
	must(client.Put(background, "probe", ""))
	fmt.Println("START")
	var isMarked atomic.Bool
	go func() { stdin.Scan(); isMarked.Store(true) }()
	outage, end := context.WithCancel(background)
	for outage.Err() == nil {
		go func(isAfterMark bool) {
			if _, err := client.Put(outage, "probe", ""); err == nil && isAfterMark {
				end()
			}
		}(isMarked.Load())
		select {
		case <-outage.Done():
		case <-time.After(5 * time.Millisecond):
		}
	}
	fmt.Println("END")
}

func main() {
	// The generator shares the processors with the servers, so it trades memory for time.
	debug.SetGCPercent(1000)
	commands := map[string]func(command){"fill": fill, "window": window, "probe": probe}
	for stdin.Scan() {
		c := command{must(url.ParseQuery(stdin.Text()))}
		commands[c.Get("command")](c)
	}
}
