// This file joins etcd's package of integration tests, and gives each test an etcd listener of kvd instead of etcd's members.
// Every member is a proxy in front of the same etcd listener, so a test can still drop a member's connections, or stop it.
package integration

import (
	"bufio"
	"net"
	"os"
	"strings"
	"testing"
	"time"
)

// The check answers each connection with the address of an etcd listener whose store is empty.
func NewClusterV3(t testing.TB, cfg *ClusterConfig) *ClusterV3 {
	store, err := net.Dial("tcp", os.Getenv("KVD_STORES"))
	must(t, err)
	defer store.Close()
	endpoint, err := bufio.NewReader(store).ReadString('\n')
	must(t, err)
	result := &ClusterV3{cluster: &cluster{cfg: cfg}}
	for len(result.Members) < cfg.Size {
		m := &member{
			grpcAddr:                 "127.0.0.1:0",
			grpcBridge:               &bridge{outaddr: strings.TrimSpace(endpoint)},
			clientMaxCallSendMsgSize: cfg.ClientMaxCallSendMsgSize,
			clientMaxCallRecvMsgSize: cfg.ClientMaxCallRecvMsgSize,
		}
		must(t, m.Restart(t))
		client, err := NewClientV3(m)
		must(t, err)
		result.Members = append(result.Members, m)
		result.clients = append(result.clients, client)
	}
	return result
}

func (c *cluster) Terminate(t testing.TB) {
	for _, m := range c.Members {
		m.Stop(t)
	}
}

// The first member that is not stopped counts as the leader.
func (c *cluster) waitLeader(_ testing.TB, members []*member) int {
	for index, m := range members {
		select {
		case <-m.grpcBridge.stopc:
		default:
			return index
		}
	}
	return -1
}

// A proxy restarts before its clients have noticed the stop, and they do not repeat a put on a dead connection.
func (m *member) WaitOK(testing.TB) { time.Sleep(time.Second) }

func (m *member) Stop(testing.TB) { m.grpcBridge.Close() }

func (m *member) Restart(testing.TB) error {
	listener, err := net.Listen("tcp", m.grpcAddr)
	if err != nil {
		return err
	}
	m.grpcAddr = listener.Addr().String()
	m.grpcBridge = &bridge{
		outaddr:    m.grpcBridge.outaddr,
		l:          listener,
		conns:      map[*bridgeConn]struct{}{},
		stopc:      make(chan struct{}),
		pausec:     make(chan struct{}),
		blackholec: make(chan struct{}),
	}
	m.grpcBridge.Unpause()
	m.grpcBridge.wg.Add(1)
	go m.grpcBridge.serveListen()
	return nil
}

func must(t testing.TB, err error) {
	if err != nil {
		t.Fatal(err)
	}
}
