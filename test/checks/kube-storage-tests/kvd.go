// This file joins Kubernetes' package testserver, and gives each test an etcd listener of kvd instead of an embedded etcd.
package testserver

import (
	"bufio"
	"net"
	"os"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
	storagetesting "k8s.io/apiserver/pkg/storage/testing"
)

// The check answers each connection with the address of a new etcd listener, which lives until the connection ends.
func RunEtcd(t testing.TB, _ *embed.Config) *kubernetes.Client {
	store, err := net.Dial("tcp", os.Getenv("KVD_STORES"))
	must(t, err)
	t.Cleanup(func() { store.Close() })
	endpoint, err := bufio.NewReader(store).ReadString('\n')
	must(t, err)
	endpoints := []string{"http://" + strings.TrimSpace(endpoint)}
	client, err := kubernetes.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	must(t, err)
	t.Cleanup(func() { client.Close() })
	// Some tests count their reads through these.
	client.KV = storagetesting.NewKVRecorder(client.KV)
	client.Kubernetes = storagetesting.NewKubernetesRecorder(client.Kubernetes)
	return client
}

func must(t testing.TB, err error) {
	if err != nil {
		t.Fatal(err)
	}
}
