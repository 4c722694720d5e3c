# shellcheck shell=bash
# SeaweedFS as a process of the node, and the backups in its bucket.

BACKUPS="s3://backups/life?region=us-east-1&endpoint=http://$NODE:8333"
export AWS_ACCESS_KEY_ID=cairn AWS_SECRET_ACCESS_KEY=cairn-secret AWS_EC2_METADATA_DISABLED=true

start_bucket() {
    mkdir /tmp/weed
    cat >/tmp/weed/users.json <<END
{"identities": [{"name": "cairn", "actions": ["Read", "Write", "List"],
  "credentials": [{"accessKey": "$AWS_ACCESS_KEY_ID", "secretKey": "$AWS_SECRET_ACCESS_KEY"}]}]}
END
    daemon "$TEST_WEED" -logtostderr server "-ip=$NODE" -dir=/tmp/weed -master.telemetry=false -master.raftHashicorp \
        -master.electionTimeout=500ms -master.volumeSizeLimitMB=256 -volume.max=1000 -volume.minFreeSpace=64MiB \
        -s3 -s3.port.iceberg=0 -s3.config=/tmp/weed/users.json
    within 200 curl --fail --silent --show-error --max-time 10 "http://$NODE:8333/status"
    # The first file creates the bucket.
    within 200 curl --fail --silent --show-error --max-time 10 --upload-file /etc/hosts \
        "http://$NODE:8888/buckets/backups/ready"
    kubectl create secret generic life-bucket --from-literal "AWS_ACCESS_KEY_ID=$AWS_ACCESS_KEY_ID" \
        --from-literal "AWS_SECRET_ACCESS_KEY=$AWS_SECRET_ACCESS_KEY"
}

# has_backup_of REVISION
has_backup_of() {
    etcdutl backup list "$BACKUPS" | tee -a "$RECORDS/backups.log" |
        awk -v wanted="$1" '$1 == "restorable" && $3 <= wanted && wanted <= $5 + 0 { found = 1 } END { exit !found }'
}

# verify_backups REVISION: restores the newest state, which must include the revision.
verify_backups() {
    etcdutl backup verify "$BACKUPS" --write-out json | tee -a "$RECORDS/backups.log" |
        jq --exit-status ".revision >= $1"
}

revision_in_backups_at() {
    etcdutl backup export "$BACKUPS" "$(mktemp -d)/point.db" --to-time "$1" | tee -a "$RECORDS/backups.log" |
        sed -nE 's/^wrote .* with revision ([0-9]+) .*/\1/p'
}
