/* SPDX-License-Identifier: MPL-2.0 */
/* The sections of cluster.cfg that have one subsection for each node. */
#include "msgs/config/cluster_schema.h"

#include "common/units.h"

#define DRAFT(field) offsetof (node_draft_t, field)
#define FIELD(field) offsetof (cluster_node_t, field)

static const schema_key_t broker_keys[] = {
    {"host", SCHEMA_TEXT, DRAFT (node.host), "127.0.0.1", .syntax = "host",
     .help = "The address at which clients, other nodes and dfs-cluster(1) reach the "
             "node. It is a host name, an IPv4 address, or an IPv6 address in "
             "brackets, without a port."},
    {"bind", SCHEMA_TEXT, DRAFT (node.bind), "*", .syntax = "address",
     .help = "The local address to listen on, or a host name that has such an address. "
             "The value '*' means all interfaces.\n"
             "dfs-cluster(1) sets this key for a new node whose 'host' is a loopback "
             "address."},
    {"port", SCHEMA_PORT, DRAFT (node.port), "0", .example = "9000",
     .help = "The first of five consecutive ports, which dfs-broker(8) describes. With "
             "0, the kernel assigns the ports, and the broker writes them to "
             "'run/NAME.ready'. Other hosts can reach a broker only on fixed ports."},
    {"data", SCHEMA_TEXT, DRAFT (data), .syntax = "path", .required = true,
     .example = "data/b1",
     .help = "The data directory. It needs a disk label, which dfs-cluster(1) writes."},
    {"metrics", SCHEMA_TEXT, DRAFT (node.metrics), .syntax = "address:port",
     .example = "127.0.0.1:9100",
     .help = "The address at which the node serves its own Prometheus metrics, under "
             "the path '/metrics'. There is no authentication, so choose an address "
             "that only Prometheus can reach. By default, the endpoint is disabled.\n"
             "With port 0, the kernel assigns the port, and the node logs it."},
};

const schema_section_t cluster_broker_section = {
    "brokers", SCHEMA_KEYS (broker_keys),
    "Brokers store the metadata; see dfs-broker(8). This section is required, and "
    "normally has 1, 3 or 5 brokers."};

static const schema_key_t worker_keys[] = {
    {"host", SCHEMA_TEXT, DRAFT (node.host), "127.0.0.1", .syntax = "host",
     .help = "The address of the node, as for a broker."},
    {"bind", SCHEMA_TEXT, DRAFT (node.bind), "*", .syntax = "address",
     .help = "The local address to listen on, as for a broker."},
    {"port", SCHEMA_PORT, DRAFT (node.port), "0", .example = "9010",
     .help = "The port on which the worker receives chunks. With 0, the kernel assigns "
             "the port, and the worker writes it to 'run/NAME.ready'."},
    {"data", SCHEMA_TEXT, DRAFT (data), .syntax = "path, ...", .required = true,
     .example = "data/w1",
     .help = "The data directories: one for each disk, and at most 16, separated by "
             "commas. Each directory needs a disk label."},
    {"capacity", SCHEMA_TEXT, DRAFT (capacity), .syntax = "size, ...", .example = "0",
     .help = "The most space that the worker may use on each disk. Give one size for "
             "all directories, or one size for each. The default is 0, which means the "
             "whole file system."},
    {"class", SCHEMA_TEXT, DRAFT (classes), .syntax = "class, ...", .example = "auto",
     .help = "The class of each disk: 'ssd', 'hdd' or 'auto', in upper or lower case. "
             "Give one class for all directories, or one class for each. With 'auto', "
             "the default, a disk is an HDD if the kernel reports it as rotational.\n"
             "If the kernel reports nothing, as for ZFS, the disk counts as "
             "an SSD unless the kernel reports another disk of the worker as "
             "rotational. Set the class for such file systems, for virtual disks, and "
             "for a btrfs on devices of both classes.\n"
             "A worker with both classes writes new replicas to its SSDs and shards to "
             "its HDDs, and uses the other class if one is full or has not responded "
             "for 3 seconds. When live data fills 80% of an SSD, the worker moves "
             "chunks to the HDDs until the SSD is below 75%. The least recently read "
             "chunks move first, and chunks of up to 64 KiB move last. On an SSD with "
             "more than 131,072 replicas, this order applies within samples of that "
             "size. A replica that clients have read on 3 of the last 8 days moves to "
             "an SSD that is below 80%, and leaves it only if the SSD is 90% full."},
    {"index", SCHEMA_TEXT, DRAFT (node.index), .syntax = "path",
     .example = "/srv/ssd/dfs-index",
     .help = "The directory that holds the chunk indexes of all disks of this worker, "
             "usually on an SSD. By default, each index is in its data directory.\n"
             "Several workers may share the directory, which is created if its parent "
             "exists. A worker with a bucket cannot have this key.\n"
             "When the key is added, changed or removed, the worker moves the indexes "
             "at its next start, and logs 'index_left_behind' for an old copy that it "
             "could not delete. An index that is missing or outdated is rebuilt from "
             "the volumes. If the directory is unusable, the worker keeps the indexes "
             "in the data directories and reports 'INDEX_DIRECTORY_FAULT'. If it is "
             "full, the disks accept no new replicas, but reads continue."},
    {"location", SCHEMA_TEXT, DRAFT (node.location), .syntax = "location",
     .example = "rack1/host1",
     .help =
         "The failure domains of the worker, widest first and separated by slashes, "
         "such as 'dc1/rack1/host1'. The brokers spread the replicas of a chunk over "
         "the widest domains possible, so set it if workers share a host or a rack. "
         "Only the first eight levels count. The default is 'local/NAME'."},
    {"stream-ports", SCHEMA_PORTS, DRAFT (streams), "0",
     .help = "The range of ports from which the worker sends chunks, such as "
             "'20000-20999'. Each client session that reads from the worker uses one "
             "port. With 0, the kernel assigns the ports. If a firewall protects the "
             "worker, set a range of at least nine ports; see dfs-worker(8)."},
    {"metrics", SCHEMA_TEXT, DRAFT (node.metrics), .syntax = "address:port",
     .example = "127.0.0.1:9101",
     .help = "The address of the node's own Prometheus metrics, as for a broker."},
    {"bucket", SCHEMA_TEXT, DRAFT (node.bucket.url), .syntax = "url",
     .example = "https://HOST/NAME/PREFIX",
     .help =
         "An existing S3 bucket that holds the chunks of this worker, instead of its "
         "disks. The worker needs exactly one 'data' directory, for its index and up "
         "to 1 GiB of temporary files, and 'capacity' limits the bytes in the bucket.\n"
         "The URL has the form 'https://HOST/NAME/PREFIX' or "
         "'https://NAME.HOST/PREFIX'. The prefix is optional, the host may have a "
         "port, and 'http://' is allowed too. The worker follows no redirects and uses "
         "no proxy. It needs permission to put, get, delete and list objects. Storage "
         "classes that need a restore request are not supported.\n"
         "The worker receives no uploads, takes no part in repair placement or "
         "rebalancing, and does not count toward the capacity of the cluster. The "
         "brokers need this key in their configuration when they add the worker, and "
         "an existing worker cannot gain or lose it. Add such a worker with "
         "'dfs-cluster worker add --bucket'."},
    {"bucket-credentials", SCHEMA_TEXT, DRAFT (node.bucket.credentials),
     .syntax = "path", .example = "keys/bucket",
     .help = "A file with the two lines 'access-key = ID' and 'secret-key = SECRET'. "
             "Temporary credentials also need 'session-token = TOKEN'. The file is "
             "required with 'bucket', and must not be accessible to all users.\n"
             "The worker reads it for each request, so a new key needs no restart. "
             "Credentials never come from the environment or from a metadata service."},
    {"bucket-region", SCHEMA_TEXT, DRAFT (node.bucket.region), .syntax = "region",
     .example = "us-east-1",
     .help = "The region for which requests are signed. The default is 'us-east-1'."},
    {"bucket-ca", SCHEMA_TEXT, DRAFT (node.bucket.ca), .syntax = "path",
     .example = "keys/bucket-ca.pem",
     .help = "A PEM file with the certificate authorities to trust, instead of those "
             "of the system."},
    /* dump_node relies on this key being the last. */
    {"bucket-timeout", SCHEMA_DURATION, DRAFT (node.bucket.timeout_ns), .min = SEC,
     .max = 600 * SEC, .example = "10s",
     .help = "A request to the bucket fails if it makes no progress for this long. The "
             "default is 10s."},
};

const schema_section_t cluster_worker_section = {
    "workers", SCHEMA_KEYS (worker_keys),
    "Workers store the chunks; see dfs-worker(8). This section is required on nodes, "
    "but may be empty."};

static const schema_key_t gateway_keys[] = {
    {"host", SCHEMA_TEXT, FIELD (host), "127.0.0.1", .syntax = "host",
     .help = "The address of the node, as for a broker."},
    {"bind", SCHEMA_TEXT, FIELD (bind), .syntax = "address", .example = "127.0.0.1",
     .help =
         "The local address to listen on. If the gateway has a certificate or 'plain = "
         "yes', the default is '*', which means all interfaces. Otherwise, the default "
         "is 127.0.0.1, and only a loopback address is allowed."},
    {"port", SCHEMA_PORT, FIELD (port), "0", .example = "9080",
     .help = "The port of the S3 API. The web interface and '/metrics' use the next "
             "port. With 0, the kernel assigns both ports."},
    {"certificate", SCHEMA_TEXT, FIELD (gateway.certificate), .syntax = "path",
     .example = "gateway.pem",
     .help =
         "The TLS certificate, as a PEM file. With this key and 'certificate-key', the "
         "gateway serves HTTPS on both ports. By default, it serves plain HTTP."},
    {"certificate-key", SCHEMA_TEXT, FIELD (gateway.certificate_key), .syntax = "path",
     .example = "gateway-key.pem",
     .help = "The private key of the certificate, as a PEM file."},
    {"plain", SCHEMA_BOOL, FIELD (gateway.plain), "no", .choices = "no|yes",
     .help = "Whether to accept connections from other hosts without TLS. File names, "
             "file contents and login sessions then cross the network unencrypted."},
    {"metrics-open", SCHEMA_BOOL, FIELD (gateway.metrics_open), "no",
     .choices = "no|yes",
     .help = "Whether to serve '/metrics' without a token, to anyone who can reach the "
             "gateway."},
    {"user", SCHEMA_TEXT, FIELD (gateway.user), "admin", .syntax = "name",
     .help = "The user that the gateway authenticates as. The gateway needs the secret "
             "key of this user. A gateway user, which has no permissions of its own, "
             "is safer than an administrator.\n"
             "When a cluster first starts, any user other than 'admin' that this key "
             "names becomes a gateway user."},
    {"s3-root", SCHEMA_TEXT, FIELD (gateway.s3_root), "/", .syntax = "directory",
     .help = "The absolute path of the directory in the cluster whose subdirectories "
             "are the S3 buckets."},
    {"s3-domain", SCHEMA_TEXT, FIELD (gateway.s3_domain), .syntax = "domain",
     .example = "s3.example.org",
     .help = "The domain for virtual-hosted-style requests. With 's3.example.org', a "
             "client can address a bucket as 'BUCKET.s3.example.org'. By default, the "
             "gateway accepts only path-style requests."},
    {"s3-public", SCHEMA_BOOL, FIELD (gateway.s3_public), "no", .choices = "no|yes",
     .help =
         "Whether S3 clients may set bucket policies and the ACLs 'public-read' and "
         "'public-read-write', and whether the gateway serves the anonymous "
         "requests that those allow."},
    {"s3-public-acls", SCHEMA_BOOL, FIELD (gateway.s3_public_acls), "yes",
     .choices = "no|yes",
     .help = "Whether 's3-public' includes ACLs. With 'no', only bucket policies allow "
             "anonymous requests, and the gateway ignores the ACL of a new object or "
             "bucket, as MinIO does."},
    {"s3-cors-origins", SCHEMA_TEXT, FIELD (gateway.s3_cors_origins),
     .syntax = "origins", .example = "https://app.example.org,https://*.example.com",
     .help = "The origins whose web pages may use the buckets that have no CORS rules, "
             "separated by commas. Each may contain one '*', and '*' alone allows all "
             "origins. A request still needs a signature or public access. By default, "
             "no origin is allowed."},
    {"s3-trim-slashes", SCHEMA_BOOL, FIELD (gateway.s3_trim_slashes), "no",
     .choices = "no|yes",
     .help = "Whether to ignore slashes at the start of an object key, as MinIO does. "
             "The key '/x' then means 'x', so an object that is stored as '/x' cannot "
             "be reached through this gateway."},
    {"trusted-proxies", SCHEMA_TEXT, FIELD (gateway.trusted_proxies),
     .syntax = "addresses", .example = "127.0.0.1,10.0.7.0/24",
     .help =
         "The IP addresses or networks of the reverse proxies, separated by commas. "
         "Each proxy must append the address of its client to the header "
         "'X-Forwarded-For'. The logs, the list of sessions and the delay after "
         "wrong passwords then use that address. By default, the header is ignored."},
    {"pam-service", SCHEMA_TEXT, FIELD (gateway.pam_service), .syntax = "name",
     .example = "dfs",
     .help = "The PAM service that checks the web passwords of external users: a file "
             "in /etc/pam.d, or an absolute path. The brokers then trust this gateway "
             "to log in any external user. By default, these users cannot log in with "
             "a password."},
    {"sso-secret-sha256", SCHEMA_TEXT, FIELD (gateway.sso_secret_sha256),
     .syntax = "digest",
     .example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
     .help =
         "The SHA-256 of the secret with which a single sign-on proxy authenticates "
         "at the route '/sso'. The brokers then trust this gateway to log in any "
         "external user. By default, single sign-on is off."},
    {"access-log", SCHEMA_BOOL, FIELD (gateway.access_log), "no", .choices = "no|yes",
     .help = "Whether to log each S3 and web request as the event 'access', with the "
             "user or link, the client's address, the path and the result. The level "
             "of the log does not affect these lines."},
    {"session-idle", SCHEMA_DURATION, FIELD (gateway.session_idle_ns), .min = SEC,
     .max = 12 * 3600 * SEC, .example = "1h",
     .help =
         "The time without an action after which a web session ends, unless the user "
         "has chosen to stay logged in. The default is one hour for a browser, and no "
         "limit for a script."},
};

const schema_section_t cluster_gateway_section = {
    "gateways", SCHEMA_KEYS (gateway_keys),
    "Gateways serve the web interface, the S3 API and Prometheus metrics; see "
    "dfs-gateway(8). This section is optional."};

static const schema_key_t link_keys[] = {
    {"host", SCHEMA_TEXT, FIELD (host), "127.0.0.1", .syntax = "host",
     .help = "The host that runs the daemon. The daemon does not listen on any port."},
};

const schema_section_t cluster_link_section = {
    "links", SCHEMA_KEYS (link_keys),
    "Mirroring daemons keep the mirrors in this cluster up to date; see dfs-link(8). "
    "This section is optional."};
