# Installs Helm and Kubernetes into the user's cache. Debian's packages are only unpacked, so that they start no service.
tools=${XDG_CACHE_HOME:-$HOME/.cache}/actors
debian_files=$tools/kubernetes/debian
lab_path=$tools/helm/bin:$tools/kubernetes/conda/bin:$tools/seaweedfs/bin:$debian_files/usr/bin:$PATH:/usr/sbin:/sbin

# from_conda FOLDER PROGRAM PACKAGE...
from_conda() { [ -x "$tools/$1/bin/$2" ] || micromamba create -q -y -p "$tools/$1" -c conda-forge --override-channels "${@:3}"; }

install_helm() { from_conda helm helm 'kubernetes-helm>=4'; }

install_kubernetes() {
  from_conda kubernetes/conda kubelet kubernetes-server=1.34 kubernetes-client=1.34 etcd coredns || return
  from_conda seaweedfs weed seaweedfs || return
  [ ! -d "$debian_files" ] || return 0
  local download
  download=$(mktemp -d -p "$tools/kubernetes") && apt-get update -qq || return
  (
    cd "$download" && apt-get -qq -o APT::Sandbox::User=root download containerd runc containernetworking-plugins docker-registry \
      busybox-static iptables libxtables12 libmnl0 libnftnl11 libnfnetlink0 libnetfilter-conntrack3 libip4tc2 libip6tc2 \
      && for package in *.deb; do dpkg --extract "$package" files || exit; done
  ) && mv "$download/files" "$debian_files" && rm -r "$download"
}
