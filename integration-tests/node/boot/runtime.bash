# shellcheck shell=bash
# containerd and its images.

# import_image FILE: takes an archive of "docker save", or "-".
import_image() {
    ctr --namespace k8s.io images import "$1" >/dev/null
}

# archive DIRECTORY NAME CONFIGURATION: prints the archive of an image of one layer. CONFIGURATION is its "config".
archive() {
    local parts
    parts=$(mktemp -d)
    tar -C "$1" -cf "$parts/layer.tar" .
    printf '{"architecture":"amd64","os":"linux","config":%s,"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
        "$3" "$(sha256sum "$parts/layer.tar" | cut -c-64)" >"$parts/config.json"
    printf '[{"Config":"config.json","RepoTags":["%s"],"Layers":["layer.tar"]}]' "$2" >"$parts/manifest.json"
    tar -C "$parts" -c manifest.json config.json layer.tar
    rm -r "$parts"
}

start_runtime() {
    local registry
    cat >/etc/containerd.toml <<END
version = 2
disabled_plugins = [$(printf '"io.containerd.%s",' snapshotter.v1.{aufs,btrfs,devmapper,zfs} internal.v1.{opt,tracing} \
        tracing.processor.v1.otlp)]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
# Asks for no protection from the OOM killer, which would need CAP_SYS_RESOURCE.
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/tools/debian/usr/lib/cni"
[plugins."io.containerd.grpc.v1.cri".registry]
config_path = "/etc/registries"
END
    # Some tests name public images. Their pulls end at a closed port of the node.
    for registry in _default docker.io gcr.io registry.k8s.io; do
        mkdir -p /etc/registries/$registry
        printf 'server = "http://127.0.0.1:1"\n[host."http://127.0.0.1:1"]\n' >/etc/registries/$registry/hosts.toml
    done
    daemon containerd --config /etc/containerd.toml
    within 60 ctr version
    install -D /tools/debian/usr/bin/catatonit /tmp/pause/pause
    archive /tmp/pause localhost/pause:1 '{"Entrypoint":["/pause","-P"]}' | import_image -
    import_image /image.tar
}
