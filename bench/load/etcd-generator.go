// The load generator of etcd and of kvd's etcd door. systems/generator.ts describes its commands.
// Windows call the gRPC stubs directly, which is cheaper than clientv3. The probe uses clientv3.
// Arguments, only for TLS: the file of the authority's certificate, and that of the client's certificate and key.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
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
	"google.golang.org/grpc/credentials"
)

// Reads of etcd 3.4 get slower with the largest batch written so far, so the fill writes gently.
const fillOutstanding = 8
const fillTries = 20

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
	return must(grpc.Dial(c.Get("leader"), security(), grpc.WithBlock()))
}

func security() grpc.DialOption {
	if len(os.Args) == 1 {
		return grpc.WithInsecure()
	}
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(must(os.ReadFile(os.Args[1])))
	own := []tls.Certificate{must(tls.LoadX509KeyPair(os.Args[2], os.Args[2]))}
	return grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{RootCAs: authorities, Certificates: own}))
}

// Connections stay open from one window to the next, because a thousand handshakes take seconds.
var connections []*grpc.ClientConn

func (c command) stubs() (stubs []pb.KVClient) {
	count := c.number("connections")
	for len(connections) > count || len(connections) > 0 && connections[0].Target() != c.Get("leader") {
		connections[0].Close()
		connections = connections[1:]
	}
	for len(connections) < count {
		connections = append(connections, c.dial())
	}
	for _, connection := range connections {
		stubs = append(stubs, pb.NewKVClient(connection))
	}
	return
}

func (c command) data() (keys [][]byte, value []byte) {
	keys = make([][]byte, c.number("keys"))
	// Each value size has its own keys.
	size := strconv.FormatInt(int64(c.number("valueBytes")), 36)
	for index := range keys {
		keys[index] = []byte(fmt.Sprintf("key:%04s%08d", size, index))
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
	stub := pb.NewKVClient(connection)
	startLanes(fillOutstanding, func(lane int) {
		for index := lane; index < len(keys); index += fillOutstanding {
			request := &pb.PutRequest{Key: keys[index], Value: value}
			_, err := stub.Put(background, request)
			// A door that has just started on a busy machine may not know its leader yet.
			for tries := 1; err != nil && tries < fillTries; tries++ {
				time.Sleep(time.Second)
				_, err = stub.Put(background, request)
			}
			must(0, err)
		}
	}).Wait()
	fmt.Println(len(keys))
}

func window(c command) {
	keys, value := c.data()
	stubs := c.stubs()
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
	watchEvents.Store(0)
	c.sleep("windowMs")
	isOver.Store(true)
	events := watchEvents.Load()
	seconds := time.Since(start).Seconds()
	fmt.Println("END")
	lanes.Wait()
	printResult(seconds, ops.Load(), errors.Load(), events, laneMs)
}

func printResult(seconds float64, ops, errors, events int64, laneMs [][]float64) {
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
	fmt.Printf(`{"secs":%f,"ops":%d,"errors":%d,"watchEvents":%d,"p50":%f,"p99":%f,"p999":%f,"max":%f}`+"\n",
		seconds, ops, errors, events, at(500), at(990), at(999), at(1000))
}

// list reads all keys in pages of one revision, as Kubernetes does.
func list(c command) {
	connection := c.dial()
	defer connection.Close()
	request := &pb.RangeRequest{Key: []byte("key:"), RangeEnd: []byte("key;"), Limit: int64(c.number("pageKeys"))}
	start := time.Now()
	left := c.number("keys")
	for left > 0 {
		page := must(pb.NewKVClient(connection).Range(background, request))
		if page.Count != int64(left) {
			log.Fatalf("etcd's load generator: a page counts %d keys instead of %d", page.Count, left)
		}
		left -= len(page.Kvs)
		request.Key = append(page.Kvs[len(page.Kvs)-1].Key, 0)
		if request.Revision == 0 {
			request.Revision = page.Header.Revision
		}
	}
	fmt.Println(time.Since(start).Seconds() * 1000)
}

// Set while watches are open.
var watchConnection *grpc.ClientConn
var watchEvents atomic.Int64

// watch opens a watch for each of the first keys. They share one stream, as those of clientv3 do.
func watch(c command) {
	keys, _ := c.data()
	watchConnection = c.dial()
	stream := must(pb.NewWatchClient(watchConnection).Watch(background))
	count := c.number("watchers")
	go func() {
		for _, key := range keys[:count] {
			create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: key}}
			must(0, stream.Send(&pb.WatchRequest{RequestUnion: create}))
		}
	}()
	for created := 0; created < count; created++ {
		if response := must(stream.Recv()); response.Canceled {
			log.Fatal("etcd's load generator: a watch was refused: ", response.CancelReason)
		}
	}
	go func() {
		for response, err := stream.Recv(); err == nil; response, err = stream.Recv() {
			watchEvents.Add(int64(len(response.Events)))
		}
	}()
	fmt.Println(count)
}

func unwatch(command) {
	watchConnection.Close()
	fmt.Println("END")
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
	commands := map[string]func(command){"fill": fill, "window": window, "probe": probe, "list": list, "watch": watch, "unwatch": unwatch}
	for stdin.Scan() {
		c := command{must(url.ParseQuery(stdin.Text()))}
		commands[c.Get("command")](c)
	}
}
