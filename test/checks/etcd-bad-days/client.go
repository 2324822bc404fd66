// A program that holds watches, leases and a lock through etcd's Go client.
// It reads the name of one step from each line of stdin, and prints "ok" or what went wrong.
//
// Usage: client AUTHORITY CERTIFICATE ENDPOINT...
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	"go.etcd.io/etcd/pkg/transport"
)

const (
	// A session outlasts every outage of the stories, and the short lease does not.
	sessionSeconds    = 120
	shortLeaseSeconds = 12
	patience          = 30 * time.Second
)

var (
	client     *clientv3.Client
	forever    = context.Background()
	mirrors    []*mirror
	session    *concurrency.Session
	lock       *concurrency.Mutex
	waiter     = make(chan error, 1)
	shortLease clientv3.LeaseID
	// Whether the program starts over when it is told "compacted". Otherwise that counts as a loss.
	startsOver atomic.Bool
	highest    int64
)

var steps = map[string]func(context.Context) error{
	"begin":                      begin,
	"start over when compacted":  func(context.Context) error { startsOver.Store(true); return nil },
	"reach the cluster":          reach,
	"write":                      write,
	"read without a leader":      readLocally,
	"open a watch":               func(ctx context.Context) error { return addMirror(ctx, "busy/", clientv3.WithSerializable()) },
	"watch the current revision": func(ctx context.Context) error { return addMirror(ctx, "quiet/") },
	"fill the store":             fill,
	"free the store":             free,
	"see every change":           checkMirrors,
	"keep the short lease":       func(ctx context.Context) error { return checkLease(ctx, shortLease) },
	"keep the session":           checkSession,
	"hand the lock over":         handOver,
}

func main() {
	tls, err := transport.TLSInfo{TrustedCAFile: os.Args[1], CertFile: os.Args[2], KeyFile: os.Args[2]}.ClientConfig()
	must(err)
	client, err = clientv3.New(clientv3.Config{
		Endpoints:            os.Args[3:],
		TLS:                  tls,
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 5 * time.Second,
	})
	must(err)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		ctx, cancel := context.WithTimeout(forever, patience)
		if err := steps[lines.Text()](ctx); err != nil {
			fmt.Printf("%q\n", err)
		} else {
			fmt.Println("ok")
		}
		cancel()
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// eventually repeats an attempt until it succeeds or the time is up.
func eventually(ctx context.Context, attempt func(context.Context) error) error {
	for {
		short, cancel := context.WithTimeout(forever, 3*time.Second)
		err := attempt(short)
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func begin(ctx context.Context) error {
	must(reach(ctx))
	for range client.Endpoints() {
		must(addMirror(ctx, "busy/"))
		must(addMirror(ctx, "quiet/"))
	}
	lease, err := client.Grant(ctx, shortLeaseSeconds)
	must(err)
	shortLease = lease.ID
	_, err = client.Put(ctx, "member", "", clientv3.WithLease(shortLease))
	must(err)
	go renewShortLease()
	session, err = concurrency.NewSession(client, concurrency.WithTTL(sessionSeconds))
	must(err)
	lock = concurrency.NewMutex(session, "lock")
	must(lock.Lock(ctx))
	second, err := concurrency.NewSession(client, concurrency.WithTTL(sessionSeconds))
	must(err)
	go awaitLock(concurrency.NewMutex(second, "lock"))
	return write(ctx)
}

// Like Patroni, and unlike a session, this goes on trying however long the cluster is away.
func renewShortLease() {
	for range time.Tick(time.Second) {
		ctx, cancel := context.WithTimeout(forever, 2*time.Second)
		client.KeepAliveOnce(ctx, shortLease)
		cancel()
	}
}

func awaitLock(mutex *concurrency.Mutex) {
	err := mutex.Lock(forever)
	if err == rpctypes.ErrCompacted && startsOver.Load() {
		err = mutex.Lock(forever)
	}
	waiter <- err
}

// reach waits until as many reads in a row succeed as it takes to pass every endpoint twice.
func reach(ctx context.Context) error {
	return eventually(ctx, func(ctx context.Context) (err error) {
		for count := 0; count < 2*len(client.Endpoints()) && err == nil; count++ {
			_, err = client.Get(ctx, "member")
		}
		return err
	})
}

// write repeats no put, so it fails if the client still uses a member that cannot serve.
func write(ctx context.Context) error {
	for count := 0; count < 12; count++ {
		put, err := client.Put(ctx, fmt.Sprint("busy/", count%4), time.Now().String())
		if err != nil {
			return err
		}
		if put.Header.Revision <= highest {
			return fmt.Errorf("the revision fell from %d to %d", highest, put.Header.Revision)
		}
		highest = put.Header.Revision
	}
	return nil
}

func readLocally(ctx context.Context) error {
	get := clientv3.OpGet("member", clientv3.WithSerializable())
	if _, err := client.Do(ctx, get); err != nil {
		return err
	}
	txn, err := client.Txn(ctx).If(clientv3.Compare(clientv3.Version("member"), "=", 1)).Then(get).Commit()
	if err == nil && !txn.Succeeded {
		return errors.New("the key is missing")
	}
	return err
}

func fill(ctx context.Context) error {
	for count := 0; ; count++ {
		_, err := client.Put(ctx, fmt.Sprint("large/", count), strings.Repeat("x", 256<<10))
		if err == rpctypes.ErrNoSpace {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// free follows etcd's procedure for a full store.
func free(ctx context.Context) error {
	deleted, err := client.Delete(ctx, "large/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	if _, err := client.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		return err
	}
	return eventually(ctx, func(ctx context.Context) error {
		for _, endpoint := range client.Endpoints() {
			if _, err := client.Defragment(ctx, endpoint); err != nil {
				return err
			}
		}
		if _, err := client.AlarmDisarm(ctx, &clientv3.AlarmMember{}); err != nil {
			return err
		}
		return write(ctx)
	})
}

func checkLease(ctx context.Context, id clientv3.LeaseID) error {
	lease, err := client.TimeToLive(ctx, id, clientv3.WithAttachedKeys())
	if err == nil && len(lease.Keys) != 1 {
		return errors.New("the lease has expired")
	}
	return err
}

func checkSession(ctx context.Context) error {
	select {
	case <-session.Done():
		return errors.New("the client has given the session up")
	default:
		return checkLease(ctx, session.Lease())
	}
}

func handOver(ctx context.Context) error {
	if len(waiter) > 0 {
		return fmt.Errorf("the second contender stopped waiting too early (%v)", <-waiter)
	}
	if err := lock.Unlock(ctx); err != nil {
		return err
	}
	select {
	case err := <-waiter:
		return err
	case <-ctx.Done():
		return errors.New("the second contender did not get the lock")
	}
}

// A mirror follows the versions of a prefix's keys by a watch. Each has its own stream, so they spread over the members.
type mirror struct {
	sync.Mutex
	prefix   string
	versions map[string]int64
	loss     error
}

func list(ctx context.Context, prefix string, options ...clientv3.OpOption) (map[string]int64, int64, error) {
	got, err := client.Get(ctx, prefix, append(options, clientv3.WithPrefix())...)
	if err != nil {
		return nil, 0, err
	}
	versions := map[string]int64{}
	for _, kv := range got.Kvs {
		versions[string(kv.Key)] = kv.Version
	}
	return versions, got.Header.Revision, nil
}

func addMirror(ctx context.Context, prefix string, options ...clientv3.OpOption) error {
	m := &mirror{prefix: prefix}
	mirrors = append(mirrors, m)
	return m.start(ctx, options...)
}

func (m *mirror) start(ctx context.Context, options ...clientv3.OpOption) error {
	versions, revision, err := list(ctx, m.prefix, options...)
	m.Lock()
	defer m.Unlock()
	m.versions, m.loss = versions, err
	if err == nil {
		go m.follow(revision)
	}
	return err
}

// follow watches from the list's own revision, as Vitess and etcd's locks do.
func (m *mirror) follow(listed int64) {
	loss := errors.New("its channel was closed")
	for response := range clientv3.NewWatcher(client).Watch(forever, m.prefix, clientv3.WithPrefix(), clientv3.WithRev(listed)) {
		if response.Err() != nil {
			loss = response.Err()
		}
		m.Lock()
		for _, event := range response.Events {
			key, version := string(event.Kv.Key), event.Kv.Version
			if event.Kv.ModRevision > listed && version != m.versions[key]+1 {
				m.loss = fmt.Errorf("version %d of %s followed %d", version, key, m.versions[key])
			}
			m.versions[key] = version
		}
		m.Unlock()
	}
	if loss == rpctypes.ErrCompacted && startsOver.Load() {
		m.start(forever)
		return
	}
	m.Lock()
	defer m.Unlock()
	m.loss = loss
}

func checkMirrors(ctx context.Context) error {
	if _, err := client.Put(ctx, "quiet/key", ""); err != nil {
		return err
	}
	for _, m := range mirrors {
		if err := eventually(ctx, m.check); err != nil {
			return fmt.Errorf("a watch of %s: %w", m.prefix, err)
		}
	}
	return nil
}

func (m *mirror) check(ctx context.Context) error {
	stored, _, err := list(ctx, m.prefix)
	m.Lock()
	defer m.Unlock()
	if m.loss != nil {
		return m.loss
	}
	if err == nil && !reflect.DeepEqual(stored, m.versions) {
		return fmt.Errorf("it has %v instead of %v", m.versions, stored)
	}
	return err
}
