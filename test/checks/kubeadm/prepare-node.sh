#!/bin/bash
# Runs once inside a new machine, and makes it ready for kubeadm: `prepare-node.sh NUMBER KUBERNETES_TAG ETCD_TAG`.
# The machine has no route to a registry, so its images are made here from the programs in /opt/programs.
set -euo pipefail
number=$1 kubernetes_tag=$2 etcd_tag=$3

echo "n$number" > /etc/hostname
hostname "n$number"

# The kubelet insists on a few settings of the kernel. They belong to the host, so it sees plain files in their place.
cat > /usr/local/sbin/shield-host << 'EOF'
#!/bin/sh -e
for setting in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops \
  kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
  stand_in=$(mktemp -p /run)
  echo 0 > "$stand_in"
  mount --bind "$stand_in" "/proc/sys/$setting"
done
# The network namespace outlasts a reboot, and kube-proxy must not find its old rules there.
nft flush ruleset
ln -sf /dev/null /dev/kmsg
# These mounts begin at the machine's own control groups.
findmnt --list --noheadings --types cgroup --output TARGET | xargs -r -n1 mount -o remount,bind,rw
mount --make-rshared /
EOF
chmod +x /usr/local/sbin/shield-host

cat > /etc/systemd/system/shield-host.service << 'EOF'
[Unit]
Before=kubelet.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/shield-host
EOF

cat > /etc/systemd/system/kubelet.service << 'EOF'
[Unit]
Requires=shield-host.service
After=containerd.service
ConditionPathExists=/var/lib/kubelet/config.yaml
[Service]
EnvironmentFile=/var/lib/kubelet/kubeadm-flags.env
ExecStart=kubelet $KUBELET_KUBEADM_ARGS --config /var/lib/kubelet/config.yaml \
  --kubeconfig /etc/kubernetes/kubelet.conf --bootstrap-kubeconfig /etc/kubernetes/bootstrap-kubelet.conf
Restart=always
RestartSec=3
[Install]
WantedBy=multi-user.target
EOF

cat > /etc/containerd/config.toml << 'EOF'
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  disable_apparmor = true
  restrict_oom_score_adj = true
  sandbox_image = "localhost/shell:1"
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "/usr/lib/cni"
EOF

# Machine N has the address 10.0.0.N, and its Pods have 10.244.N.0/24. Routes outlast a reboot, as the namespace does.
mkdir -p /etc/cni/net.d /lib/modules /root/.kube
cat > /etc/cni/net.d/10-routed.conflist << EOF
{
  "cniVersion": "1.0.0",
  "name": "routed",
  "plugins": [{
    "type": "ptp",
    "ipam": { "type": "host-local", "subnet": "10.244.$number.0/24", "routes": [{ "dst": "0.0.0.0/0" }] }
  }]
}
EOF
sysctl -q net.ipv4.ip_forward=1
ip route add default dev eth0
for other in 1 2 3 4; do
  [ "$other" = "$number" ] || ip route add "10.244.$other.0/24" via "10.0.0.$other"
done
echo "nameserver 127.0.0.1" > /etc/resolv.conf
ln -s /opt/programs/{kubeadm,kubectl,kubelet} /usr/bin/
ln -s /etc/kubernetes/admin.conf /root/.kube/config
systemctl daemon-reload
systemctl --quiet enable kubelet
systemctl restart containerd

# import_image "NAME:TAG..." PROGRAM...: one layer with a shell, the programs and their libraries.
import_image() (
  work=$(mktemp -d -p /var/tmp)
  trap 'rm -r "$work"' EXIT
  cd "$work"
  mkdir -p layer/bin layer/usr/local/bin
  cp /usr/bin/busybox layer/bin/
  for tool in sh sleep httpd cat tr; do ln -s busybox "layer/bin/$tool"; done
  for program in "${@:2}"; do ln -s "$program" layer/usr/local/bin/; done
  # ldd fails for a static program.
  { ldd /usr/bin/true "${@:2}" 2> /dev/null || true; } | awk '/\(0x/ && $(NF - 1) ~ /^\// { print $(NF - 1) }' | sort -u |
    xargs cp --parents --target-directory layer
  tar --create --dereference --file layer.tar --directory layer .
  cat > image.json << EOF
{
  "os": "linux",
  "architecture": "$(dpkg --print-architecture)",
  "config": { "Env": ["PATH=/bin:/usr/local/bin"], "Entrypoint": ["sleep", "1000000"] },
  "rootfs": { "type": "layers", "diff_ids": ["sha256:$(openssl sha256 -r layer.tar | cut -d' ' -f1)"] }
}
EOF
  tags=$(printf ',"localhost/%s"' $1)
  echo "[{ \"Config\": \"image.json\", \"Layers\": [\"layer.tar\"], \"RepoTags\": [${tags#,}] }]" > manifest.json
  tar --create manifest.json image.json layer.tar | ctr --namespace k8s.io images import -
)

parts=(kube-apiserver kube-controller-manager kube-scheduler kube-proxy)
import_image shell:1
[ ! -e /opt/programs/coredns ] || import_image coredns:1 /opt/programs/coredns
import_image "etcd:$etcd_tag" /opt/programs/etcd*
import_image "${parts[*]/%/:$kubernetes_tag}" "${parts[@]/#//opt/programs/}" /usr/sbin/nft
