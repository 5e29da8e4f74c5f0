# shellcheck shell=bash disable=SC2154 # tools.sh and isolate set the variables.
# Starts a Kubernetes cluster with one node, an ingress controller, and the services of a hub. The kubelet has no
# authentication, so this may only run after isolate. The addresses are reserved for documentation.

node=192.0.2.1 pods=203.0.113.0/24 services=198.51.100.0/24

need_cluster() {
	debian_tools /usr/lib/cni/bridge:containernetworking-plugins '/usr/lib/postgresql/*/bin/initdb:postgresql' nginx:nginx dnsmasq:dnsmasq-base
	conda_tools kubernetes-server=1.34.3 kubernetes-client=1.34.3 etcd
	conda_tools traefik=3.7.1
	conda_tools valkey-server=9.1.0
	need_containerd
}

prepare_node() {
	local dir
	hostname node1
	mount --make-rshared /

	for dir in /var/log /var/lib /opt; do mount -t tmpfs none "$dir"; done

	ip link add node0 type bridge
	ip address add "$node/24" dev node0
	ip link set node0 up
	ip route add "$services" dev node0
}

start_control_plane() {
	openssl genrsa -out accounts.key 2048
	echo 'test,admin,1,system:masters' >tokens.csv
	start etcd etcd --data-dir /run/etcd
	start apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs --bind-address 127.0.0.1 --advertise-address "$node" \
		--token-auth-file tokens.csv --authorization-mode RBAC --allow-privileged --service-cluster-ip-range "$services" \
		--service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
		--service-account-issuer https://kubernetes.default.svc --kubelet-preferred-address-types InternalIP

	export KUBECONFIG=$work/kubeconfig
	{
		kubectl config set-cluster test --server https://127.0.0.1:6443 --certificate-authority "$work/certs/apiserver.crt"
		kubectl config set-credentials test --token test
		kubectl config set-context test --cluster test --user test
		kubectl config use-context test
	} >/dev/null
	await 240 kubectl get --raw /readyz

	start controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
		--service-account-private-key-file accounts.key --root-ca-file certs/apiserver.crt --flex-volume-plugin-dir "$work/flex"
	start scheduler kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
	start traefik traefik --entrypoints.web.address=127.0.0.1:80 --providers.kubernetesingress --global.checknewversion=false \
		--global.sendanonymoususage=false
}

# start_runtime ARCHIVE starts containerd with the images in an archive, one of which is pause.test/pause:1.
start_runtime() {
	mkdir cni
	cat >cni/10.conflist <<-END
		{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
		  "ipam": {"type": "host-local", "subnet": "$pods", "routes": [{"dst": "0.0.0.0/0"}]}}]}
	END
	cat >containerd.toml <<-END
		version = 3
		root = "$work/containerd"
		[plugins."io.containerd.cri.v1.images".pinned_images]
		sandbox = "pause.test/pause:1"
		[plugins."io.containerd.cri.v1.runtime"]
		restrict_oom_score_adj = true
		disable_hugetlb_controller = true
		[plugins."io.containerd.cri.v1.runtime".cni]
		bin_dirs = ["/usr/lib/cni"]
		conf_dir = "$work/cni"
	END
	start containerd env PATH="$containerd_path" containerd --config containerd.toml
	await 60 ctr version
	ctr --namespace k8s.io images import "$1" >/dev/null
}

start_kubelet() {
	install -D -m 644 "$root/deploy/seccomp.json" kubelet/seccomp/mcphub.json
	cat >kubelet.yaml <<-END
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		address: $node
		healthzPort: 0
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		cgroupDriver: cgroupfs
		cgroupsPerQOS: false
		enforceNodeAllocatable: []
		failSwapOn: false
		oomScoreAdj: 0
		resolvConf: ""
		clusterDNS: [$node]
		clusterDomain: cluster.local
		imageGCHighThresholdPercent: 100
		evictionHard: {nodefs.available: "0%", imagefs.available: "0%"}
		volumePluginDir: $work/flex
	END
	start kubelet unshare --mount --propagation unchanged "$root/deploy/test/kubelet.sh" --config kubelet.yaml --kubeconfig "$KUBECONFIG" \
		--root-dir "$work/kubelet" --cert-dir "$work/kubelet-certs" --node-ip "$node"
	start kube-proxy kube-proxy --kubeconfig "$KUBECONFIG" --cluster-cidr "$pods" --conntrack-max-per-core 0 \
		--conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 --oom-score-adj 0
	await 240 kubectl wait --for condition=Ready node/node1
}

address_of() { kubectl get service "$1" --output 'jsonpath={.spec.clusterIP}'; }

# start_dns SERVICE lets pods resolve the name of one Service.
start_dns() {
	start dns dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces --listen-address "$node" \
		--local /cluster.local/ --host-record "$1.default.svc.cluster.local,$(address_of "$1")"
}

# add_volume NAME offers a directory of the node to one claim.
add_volume() {
	mkdir -p "volumes/$1"
	kubectl create --filename - >/dev/null <<-END
		apiVersion: v1
		kind: PersistentVolume
		metadata: {name: $1}
		spec:
		  capacity: {storage: 20Gi}
		  accessModes: [ReadWriteOnce]
		  local: {path: $work/volumes/$1}
		  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
	END
}

# start_services runs PostgreSQL, Valkey, and S3 on the node.
start_services() {
	local bin
	bin=$(find /usr/lib/postgresql -maxdepth 2 -name bin | sort -V | tail -n 1)
	install -d -o postgres postgres
	runuser -u postgres -- "$bin/initdb" --pgdata postgres --username hub --no-sync --auth trust --encoding UTF8 --locale C.UTF-8 >/dev/null
	echo "host all all all trust" >>postgres/pg_hba.conf
	start postgres runuser -u postgres -- "$bin/postgres" -D postgres -h "$node" -k '' -c fsync=off -c max_connections=300
	start valkey valkey-server --bind "$node" --protected-mode no --save ''
	mkdir -p s3/hub
	start s3 versitygw --access tests --secret tests-secret --port "$node:7070" --quiet posix "$work/s3"
}
