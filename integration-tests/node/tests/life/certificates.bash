# shellcheck shell=bash
# One authority, and the certificates that it issues for the members' two ports and for the clients.

PKI=/tmp/pki
export ETCDCTL_CACERT=$PKI/ca.crt ETCDCTL_CERT=$PKI/user/tls.crt ETCDCTL_KEY=$PKI/user/tls.key

new_certificate() {
    openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 "$@" \
        2>>"$RECORDS/openssl.log"
}

create_authority() {
    mkdir -p $PKI
    new_certificate -subj /CN=authority -addext basicConstraints=critical,CA:TRUE -keyout $PKI/ca.key -out $PKI/ca.crt
}

# issue NAME HOSTS: replaces the key and the certificate in $PKI/NAME at once, by a link.
issue() {
    local directory
    directory=$(mktemp -d $PKI/issued.XXXXXX)
    cp $PKI/ca.crt "$directory"
    new_certificate -CA $PKI/ca.crt -CAkey $PKI/ca.key -subj "/CN=$1-certificate" -addext "subjectAltName=$2" \
        -addext extendedKeyUsage=serverAuth,clientAuth -keyout "$directory/tls.key" -out "$directory/tls.crt"
    ln -s "$directory" $PKI/next
    mv --no-target-directory $PKI/next "$PKI/$1"
}

issue_certificates() {
    local port
    issue user DNS:node
    issue client "DNS:*.$DOMAIN,DNS:life-etcd.default.svc.cluster.local"
    issue peer "DNS:*.$DOMAIN"
    for port in client peer; do
        kubectl create secret generic "life-$port" --from-file "$PKI/$port/" --dry-run=client --output yaml |
            kubectl apply --server-side -f -
    done
}

# serves_certificate HOST:PORT NAME
serves_certificate() {
    local files=$PKI/$2/tls served
    served=$(timeout 20 openssl s_client -connect "$1" -cert "$files.crt" -key "$files.key" </dev/null || true)
    openssl x509 <<<"$served" | cmp - "$files.crt"
}
