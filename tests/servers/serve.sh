#!/usr/bin/env bash
# Runs a server of another maker on loopback until its standard input ends. Prints its port when it is ready.
#
#   serve.sh minio|seaweedfs|garage|rclone-s3|rclone-sftp|rclone-webdav|rclone-anycase|dropbear|proftpd PROGRAM DIRECTORY
#   serve.sh rclone-rest|rclone-appending PROGRAM DIRECTORY
#
# The last two speak restic's REST protocol, with TLS and DIRECTORY/server.pem, to the user "tests".
# S3 servers get the bucket holdfast-tests. The others serve DIRECTORY/files; clients find the SFTP servers as the
# host "server" in DIRECTORY/ssh_config. Dropbear and ProFTPD need root.
set -euo pipefail
name=$1 program=$2
cd "$3"
# Garage prescribes the form of its keys.
access_key=GK0123456789abcdef01234567
secret_key=0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
password='a password of the tests'
bucket=holdfast-tests
export HOME=$PWD RCLONE_CONFIG=/dev/null
mkdir -p files
# rclone caches listings, and would not see directories that are made later.
case $name in rclone-sftp | rclone-webdav | rclone-anycase) mkdir files/place-{1..300} ;; esac

# Ports below those that the kernel gives to clients, so that no connection takes one before the server does.
read -ra ports < <(python3 -c '
import random, socket
taken = []
while len(taken) < 9:
    one = socket.socket()
    try:
        one.bind(("127.0.0.1", random.randrange(10000, 20000)))
        taken.append(one)
    except OSError:
        one.close()
print(*(one.getsockname()[1] for one in taken))')
port=${ports[0]}

start() {
    "$@" >server.log 2>&1 </dev/null &
    server=$!
    trap 'kill -KILL "$server" 2>/dev/null; wait' EXIT
}

# Repeats a command until it succeeds.
await() {
    until "$@" >await.log 2>&1 </dev/null; do
        if ! kill -0 "$server" 2>/dev/null || [ "$SECONDS" -gt 240 ]; then
            tail -n 20 server.log await.log >&2
            exit 1
        fi
        sleep 0.1
    done
}

s3() {
    curl --silent --show-error --fail --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user "$access_key:$secret_key" \
        --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' --request "$1" "http://127.0.0.1:$port/$bucket$2" "${@:3}"
}

listens() { : <"/dev/tcp/127.0.0.1/$port"; }

prepare_ssh() {
    ssh-keygen -q -t ed25519 -N '' -f id
    ssh-keygen -q -t ecdsa -m PEM -N '' -f host
    printf '%s\n' 'Host server' 'HostName 127.0.0.1' "Port $port" 'User root' "IdentityFile $PWD/id" \
        'IdentitiesOnly yes' "UserKnownHostsFile $PWD/known" >ssh_config
}

case $name in
    minio)
        export MINIO_UPDATE=off MINIO_BROWSER=off MINIO_ROOT_USER=$access_key MINIO_ROOT_PASSWORD=$secret_key
        start "$program" server --certs-dir certs --address "127.0.0.1:$port" files
        await s3 PUT ''
        ;;
    seaweedfs)
        printf '{"identities":[{"name":"tests","credentials":[{"accessKey":"%s","secretKey":"%s"}],"actions":["Admin"]}]}' \
            "$access_key" "$secret_key" >users.json
        start "$program" server -dir=files -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false \
            -master.port="${ports[1]}" -master.port.grpc="${ports[2]}" -master.volumeSizeLimitMB=100 \
            -volume.port="${ports[3]}" -volume.port.grpc="${ports[4]}" -volume.max=100 \
            -filer -filer.port="${ports[5]}" -filer.port.grpc="${ports[6]}" -filer.localSocket="$PWD/filer.sock" \
            -s3 -s3.port="$port" -s3.port.grpc="${ports[7]}" -s3.port.iceberg=0 -s3.config=users.json \
            -s3.localSocket="$PWD/s3.sock"
        await s3 PUT ''
        await s3 PUT /ready --data-binary ready
        ;;
    garage)
        printf '%s\n' "metadata_dir = \"$PWD/meta\"" "data_dir = \"$PWD/files\"" 'db_engine = "sqlite"' \
            'replication_factor = 1' "rpc_bind_addr = \"127.0.0.1:${ports[1]}\"" \
            "rpc_public_addr = \"127.0.0.1:${ports[1]}\"" "rpc_secret = \"$secret_key\"" '[s3_api]' \
            's3_region = "us-east-1"' "api_bind_addr = \"127.0.0.1:$port\"" >garage.toml
        export GARAGE_CONFIG_FILE=$PWD/garage.toml
        start "$program" server
        await "$program" status
        {
            "$program" layout assign --zone here --capacity 10G "$("$program" node id --quiet | cut -d @ -f 1)"
            "$program" layout apply --version 1
            "$program" key import --yes "$access_key" "$secret_key"
            "$program" bucket create "$bucket"
            "$program" bucket allow --read --write --owner "$bucket" --key "$access_key"
        } >setup.log 2>&1
        await s3 GET ''
        ;;
    rclone-s3)
        mkdir "files/$bucket"
        start "$program" serve s3 --addr "127.0.0.1:$port" --auth-key "$access_key,$secret_key" files
        await listens
        ;;
    rclone-webdav | rclone-anycase)
        [ "$name" = rclone-webdav ] || export RCLONE_VFS_CASE_INSENSITIVE=true
        start "$program" serve webdav --addr "127.0.0.1:$port" files
        printf '%s\n' '[server]' 'type = webdav' "url = http://127.0.0.1:$port" >rclone.conf
        await listens
        ;;
    rclone-rest | rclone-appending)
        [ "$name" = rclone-rest ] || export RCLONE_APPEND_ONLY=true
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=tests \
            -addext subjectAltName=IP:127.0.0.1 -keyout server.key -out server.pem 2>setup.log
        start "$program" serve restic --addr "127.0.0.1:$port" --cert server.pem --key server.key \
            --user tests --pass "$password" --cache-objects=false files
        await listens
        ;;
    rclone-sftp)
        prepare_ssh
        start "$program" serve sftp --addr "127.0.0.1:$port" --key host --authorized-keys id.pub \
            --user root --pass "$password" files
        await listens
        ;;
    dropbear)
        prepare_ssh
        dropbearkey -t ed25519 -f dropbear.key >/dev/null 2>&1
        install -D -m 600 id.pub .ssh/authorized_keys
        # It reads keys only from the account's home, so it gets a list of accounts of its own.
        echo "root:x:0:0::$PWD:/bin/sh" >passwd
        echo "root:$(openssl passwd -6 "$password"):::::::" >shadow
        # shellcheck disable=SC2016 # for the inner shell
        start unshare --mount sh -ec 'mount --bind passwd /etc/passwd; mount --bind shadow /etc/shadow; exec "$@"' sh \
            "$program" -F -E -r "$PWD/dropbear.key" -P "$PWD/pid" -p "127.0.0.1:$port"
        await listens
        ;;
    proftpd)
        prepare_ssh
        ssh-keygen -e -f id.pub >authorized
        (umask 077 && echo "root:$(openssl passwd -6 "$password"):0:0::$PWD:/bin/sh" >passwd)
        printf '%s\n' 'ModulePath /usr/lib/proftpd' 'LoadModule mod_sftp.c' 'DefaultAddress 127.0.0.1' \
            'SocketBindTight on' 'UseIPv6 off' 'UseReverseDNS off' "Port $port" "PidFile $PWD/pid" \
            "ScoreboardFile $PWD/scoreboard" 'DelayEngine off' 'WtmpLog off' 'AuthOrder mod_auth_file.c' \
            "AuthUserFile $PWD/passwd" 'RootLogin on' 'UseFtpUsers off' 'AllowOverwrite on' 'SFTPEngine on' \
            "SFTPHostKey $PWD/host" "SFTPAuthorizedUserKeys file:$PWD/authorized" >proftpd.conf
        start "$program" --nodaemon --config "$PWD/proftpd.conf"
        await listens
        ;;
    *)
        echo "unknown server: $name" >&2
        exit 2
        ;;
esac
[ ! -e ssh_config ] || await sftp -F ssh_config -o StrictHostKeyChecking=accept-new -b /dev/null server
echo "$port"
cat >/dev/null
