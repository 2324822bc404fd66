// The load generator of etcd and of kvd's etcd API. systems/generator.ts describes its commands.
// Windows call the gRPC stubs directly, which is cheaper than clientv3. The probe uses clientv3.
// Arguments, only for TLS: the file of the authority's certificate, and that of the client's certificate and key.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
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
	"google.golang.org/grpc/status"
)

// Reads of etcd 3.4 get slower with the largest batch written so far, so the fill writes gently.
const fillOutstanding = 8
const fillTries = 20

// The page of Kubernetes' lists, and the pause of clientv3 before a retry.
const pageKeys = 500
const retryPause = 25 * time.Millisecond

// An update that failed may still have an event.
const unreadEventsMax = 16

const bystanderPause = 50 * time.Millisecond
const leaseSeconds = 3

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

func (c command) endpoints() []string {
	if c.Has("leader") {
		return c.Values["leader"]
	}
	return strings.Split(c.Get("endpoints"), ",")
}

// dial opens connections to all endpoints, round-robin.
func (c command) dial(count int) (opened []*grpc.ClientConn) {
	endpoints := c.endpoints()
	unlimited := grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1 << 30))
	for index := 0; index < count; index++ {
		opened = append(opened, must(grpc.Dial(endpoints[index%len(endpoints)], security(), grpc.WithBlock(), unlimited)))
	}
	return
}

func closeAll(opened []*grpc.ClientConn) {
	for _, connection := range opened {
		connection.Close()
	}
}

// tlsConfig is nil without TLS.
func tlsConfig() *tls.Config {
	if len(os.Args) == 1 {
		return nil
	}
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(must(os.ReadFile(os.Args[1])))
	own := []tls.Certificate{must(tls.LoadX509KeyPair(os.Args[2], os.Args[2]))}
	return &tls.Config{RootCAs: authorities, Certificates: own}
}

func security() grpc.DialOption {
	if config := tlsConfig(); config != nil {
		return grpc.WithTransportCredentials(credentials.NewTLS(config))
	}
	return grpc.WithInsecure()
}

// Connections stay open from one window to the next, because a thousand handshakes take seconds.
var connections []*grpc.ClientConn
var connectedTo string

func (c command) stubs() (stubs []pb.KVClient) {
	if to := fmt.Sprint(c.endpoints()); len(connections) != c.number("connections") || connectedTo != to {
		closeAll(connections)
		connections, connectedTo = c.dial(c.number("connections")), to
	}
	for _, connection := range connections {
		stubs = append(stubs, pb.NewKVClient(connection))
	}
	return
}

// Each value size has its own keys.
func (c command) key(index int) []byte {
	return []byte(fmt.Sprintf("key:%04s%08d", strconv.FormatInt(int64(c.number("valueBytes")), 36), index))
}

func (c command) interval() (start, end []byte) { return c.key(0), c.key(c.number("keys")) }

func (c command) data() (keys [][]byte, value []byte) {
	keys = make([][]byte, c.number("keys"))
	for index := range keys {
		keys[index] = c.key(index)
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
	connection := c.dial(1)[0]
	defer connection.Close()
	stub := pb.NewKVClient(connection)
	batch := 1
	if c.Has("fillBatchKeys") {
		batch = c.number("fillBatchKeys")
	}
	write := func(first int) (err error) {
		if batch == 1 {
			_, err = stub.Put(background, &pb.PutRequest{Key: keys[first], Value: value})
			return
		}
		request := &pb.TxnRequest{}
		for index := first; index < first+batch && index < len(keys); index++ {
			put := &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: keys[index], Value: value}}
			request.Success = append(request.Success, &pb.RequestOp{Request: put})
		}
		_, err = stub.Txn(background, request)
		return
	}
	startLanes(fillOutstanding, func(lane int) {
		for index := lane * batch; index < len(keys); index += fillOutstanding * batch {
			err := write(index)
			// An etcd listener that has just started on a busy machine may not know its leader yet.
			for tries := 1; err != nil && tries < fillTries; tries++ {
				time.Sleep(time.Second)
				err = write(index)
			}
			must(0, err)
		}
	}).Wait()
	fmt.Println(len(keys))
}

// operation returns the function that makes one call of the load, for the key with this index. It works until window ends.
func (c command) operation(window context.Context, first pb.KVClient) func(stub pb.KVClient, index int) error {
	keys, value := c.data()
	start, end := c.interval()
	switch c.Get("op") {
	case "put":
		return func(stub pb.KVClient, index int) error {
			_, err := stub.Put(background, &pb.PutRequest{Key: keys[index], Value: value})
			return err
		}
	case "update":
		known := must(first.Range(background, &pb.RangeRequest{Key: start, RangeEnd: end, KeysOnly: true})).Kvs
		return func(stub pb.KVClient, index int) error {
			return update(stub, keys[index], value, &known[index].ModRevision)
		}
	case "update-until-event":
		known := must(first.Range(background, &pb.RangeRequest{Key: start, RangeEnd: end, KeysOnly: true})).Kvs
		events := c.eventsByKey(window, keys)
		return func(stub pb.KVClient, index int) error {
			err := update(stub, keys[index], value, &known[index].ModRevision)
			for seen := int64(0); err == nil && seen < known[index].ModRevision; {
				seen = <-events[string(keys[index])]
			}
			return err
		}
	case "page":
		return func(stub pb.KVClient, _ int) error {
			page, err := stub.Range(background, &pb.RangeRequest{Key: start, RangeEnd: end, Limit: pageKeys})
			if err == nil && (len(page.Kvs) != pageKeys || page.Count != int64(len(keys))) {
				log.Fatalf("etcd's load generator: a first page has %d keys, and counts %d", len(page.Kvs), page.Count)
			}
			return err
		}
	case "list":
		return func(stub pb.KVClient, _ int) error { return list(stub, start, end, len(keys)) }
	}
	return func(stub pb.KVClient, index int) error {
		reply, err := stub.Range(background, &pb.RangeRequest{Key: keys[index]})
		if err == nil && (len(reply.Kvs) != 1 || len(reply.Kvs[0].Value) != len(value)) {
			log.Fatal("etcd's load generator: a key that was written has no value")
		}
		return err
	}
}

// update is Kubernetes' transaction: it puts the key if that is unchanged, and otherwise reads it and tries again.
func update(stub pb.KVClient, key, value []byte, revision *int64) error {
	for {
		reply, err := stub.Txn(background, &pb.TxnRequest{
			Compare: []*pb.Compare{{Key: key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: *revision}}},
			Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value}}}},
			Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}},
		})
		if err != nil {
			return err
		}
		if reply.Succeeded {
			*revision = reply.Header.Revision
			return nil
		}
		*revision = reply.Responses[0].GetResponseRange().Kvs[0].ModRevision
	}
}

// list reads all keys in pages of one revision, as Kubernetes does.
func list(stub pb.KVClient, start, end []byte, keys int) error {
	request := &pb.RangeRequest{Key: start, RangeEnd: end, Limit: pageKeys}
	for left := keys; left > 0; {
		page, err := stub.Range(background, request)
		if err != nil {
			return err
		}
		if page.Count != int64(left) {
			log.Fatalf("etcd's load generator: a page counts %d keys instead of %d", page.Count, left)
		}
		left -= len(page.Kvs)
		request.Key = append(page.Kvs[len(page.Kvs)-1].Key, 0)
		if request.Revision == 0 {
			request.Revision = page.Header.Revision
		}
	}
	return nil
}

// watchAll watches all keys with their previous values, until the context or the connection ends.
func (c command) watchAll(until context.Context, connection *grpc.ClientConn, onResponse func(*pb.WatchResponse)) {
	start, end := c.interval()
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: start, RangeEnd: end, PrevKv: true}}
	stream := must(pb.NewWatchClient(connection).Watch(until))
	must(0, stream.Send(&pb.WatchRequest{RequestUnion: create}))
	must(stream.Recv())
	go func() {
		for response, err := stream.Recv(); err == nil; response, err = stream.Recv() {
			onResponse(response)
		}
	}()
}

// watch gives each watcher a connection of its own.
func (c command) watch(events *atomic.Int64) []*grpc.ClientConn {
	watchers := c.dial(c.number("watchers"))
	for _, connection := range watchers {
		c.watchAll(background, connection, func(response *pb.WatchResponse) { events.Add(int64(len(response.Events))) })
	}
	return watchers
}

// eventsByKey delivers the revision of each change, from a watch on the connection of the first stub.
func (c command) eventsByKey(until context.Context, keys [][]byte) map[string]chan int64 {
	events := map[string]chan int64{}
	for _, key := range keys {
		events[string(key)] = make(chan int64, unreadEventsMax)
	}
	c.watchAll(until, connections[0], func(response *pb.WatchResponse) {
		for _, event := range response.Events {
			events[string(event.Kv.Key)] <- event.Kv.ModRevision
		}
	})
	return events
}

// tally has the latencies of the calls that succeeded, and the gRPC codes of the others.
type tally struct {
	sync.Mutex
	ms    []float64
	codes []string
}

func (t *tally) add(sent time.Time, err error) {
	t.Lock()
	defer t.Unlock()
	if err == nil {
		t.ms = append(t.ms, time.Since(sent).Seconds()*1000)
	} else {
		t.codes = append(t.codes, status.Code(err).String())
	}
}

func (t *tally) print(result map[string]any) {
	sort.Float64s(t.ms)
	for name, permille := range map[string]int{"p50": 500, "p99": 990, "p999": 999, "max": 1000} {
		result[name] = 0
		if len(t.ms) > 0 {
			result[name] = t.ms[(len(t.ms)*permille-1)/1000]
		}
	}
	byCode := map[string]int{}
	for _, code := range t.codes {
		byCode[code]++
	}
	result["errors"], result["errorsByCode"] = len(t.codes), byCode
	must(0, json.NewEncoder(os.Stdout).Encode(result))
}

func window(c command) {
	stubs := c.stubs()
	lasts, end := context.WithCancel(background)
	defer end()
	call := c.operation(lasts, stubs[0])
	keys, outstanding, rate := c.number("keys"), c.number("outstanding"), c.number("rate")
	var hasBegun, isOver atomic.Bool
	var ops, events atomic.Int64
	var calls tally
	defer closeAll(c.watch(&events))
	first := time.Now()
	lanes := startLanes(outstanding, func(lane int) {
		for serial := lane; !isOver.Load(); serial += outstanding {
			sent := time.Now()
			if rate > 0 {
				sent = first.Add(time.Duration(serial) * time.Second / time.Duration(rate))
				time.Sleep(time.Until(sent))
			}
			index := rand.Intn(keys)
			if strings.HasPrefix(c.Get("op"), "update") {
				// Each lane has its own keys, so that updates do not conflict.
				index = lane + outstanding*rand.Intn(keys/outstanding)
			}
			stub := stubs[lane%len(stubs)]
			if len(stubs) > outstanding {
				stub = stubs[serial%len(stubs)]
			}
			err := call(stub, index)
			if hasBegun.Load() {
				calls.add(sent, err)
			}
			if err == nil {
				ops.Add(1)
			} else {
				time.Sleep(retryPause)
			}
		}
	})
	c.sleep("warmUpMs")
	fmt.Println("START")
	start := time.Now()
	hasBegun.Store(true)
	ops.Store(0)
	events.Store(0)
	c.sleep("windowMs")
	isOver.Store(true)
	result := map[string]any{"secs": time.Since(start).Seconds(), "ops": ops.Load(), "watchEvents": events.Load()}
	fmt.Println("END")
	lanes.Wait()
	if c.Has("report") {
		result["latenciesMs"] = calls.ms
	}
	calls.print(result)
}

// keepsLease renews a lease three times in each TTL, as clientv3 does, and tells whether it still exists at the end.
func keepsLease(stub pb.LeaseClient, id int64, isOver *atomic.Bool) bool {
	for ; ; time.Sleep(leaseSeconds * time.Second / 3) {
		isLast := isOver.Load()
		stream, err := stub.LeaseKeepAlive(background)
		if err != nil || stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) != nil {
			continue
		}
		reply, err := stream.Recv()
		stream.CloseSend()
		if err == nil && (isLast || reply.TTL <= 0) {
			return reply.TTL > 0
		}
	}
}

func bystand(c command) {
	servers := c.dial(len(c.endpoints()))
	defer closeAll(servers)
	var leases []int64
	// Each new leader has a new term.
	terms := map[uint64]bool{}
	for _, server := range servers {
		lease := must(pb.NewLeaseClient(server).LeaseGrant(background, &pb.LeaseGrantRequest{TTL: leaseSeconds}))
		leases, terms[lease.Header.RaftTerm] = append(leases, lease.ID), true
	}
	var isOver atomic.Bool
	var lost atomic.Int64
	holders := startLanes(len(servers), func(lane int) {
		if !keepsLease(pb.NewLeaseClient(servers[lane]), leases[lane], &isOver) {
			lost.Add(1)
		}
	})
	fmt.Println("START")
	go func() { stdin.Scan(); isOver.Store(true) }()
	var calls tally
	key := []byte("bystander")
	for serial, isLast := 0, false; !isLast; serial++ {
		isLast = isOver.Load()
		stub, sent := pb.NewKVClient(servers[serial%len(servers)]), time.Now()
		_, err := stub.Put(background, &pb.PutRequest{Key: key})
		calls.add(sent, err)
		sent = time.Now()
		reply, err := stub.Range(background, &pb.RangeRequest{Key: key})
		calls.add(sent, err)
		if err == nil {
			terms[reply.Header.RaftTerm] = true
		}
		time.Sleep(bystanderPause)
	}
	holders.Wait()
	calls.print(map[string]any{"ops": len(calls.ms), "leasesLost": lost.Load(), "leadersChanged": len(terms) - 1})
}

func probe(c command) {
	quiet := zap.NewProductionConfig()
	quiet.Level.SetLevel(zap.FatalLevel)
	client := must(clientv3.New(clientv3.Config{Endpoints: c.endpoints(), TLS: tlsConfig(), LogConfig: &quiet}))
	defer client.Close()
	must(client.Put(background, "probe", ""))
	fmt.Println("START")
	var isMarked atomic.Bool
	go func() { stdin.Scan(); isMarked.Store(true) }()
	var lock sync.Mutex
	last, longest := time.Now(), time.Duration(0)
	outage, end := context.WithCancel(background)
	for outage.Err() == nil {
		go func(isAfterMark bool) {
			if _, err := client.Put(outage, "probe", ""); err != nil {
				return
			}
			lock.Lock()
			defer lock.Unlock()
			if gap := time.Since(last); gap > longest {
				longest = gap
			}
			last = time.Now()
			if isAfterMark {
				end()
			}
		}(isMarked.Load())
		select {
		case <-outage.Done():
		case <-time.After(5 * time.Millisecond):
		}
	}
	lock.Lock()
	defer lock.Unlock()
	fmt.Println("END", longest.Milliseconds())
}

func main() {
	// The generator shares the processors with the servers, so it trades memory for time.
	debug.SetGCPercent(1000)
	commands := map[string]func(command){"fill": fill, "window": window, "probe": probe, "bystand": bystand}
	for stdin.Scan() {
		c := command{must(url.ParseQuery(stdin.Text()))}
		commands[c.Get("command")](c)
	}
}
