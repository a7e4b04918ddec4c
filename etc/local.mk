# What ./quickstart shows.
EXTRA_DIST += etc/demo
# The commented example, every key at its default.
dfsdocdir = $(docdir)
dist_dfsdoc_DATA = etc/cluster.cfg
# Clusters to begin with: dfs-cluster init DIR --from FILE.
dfsexamplesdir = $(docdir)/examples
dist_dfsexamples_DATA = etc/examples/oauth2-proxy.conf etc/examples/smb.conf etc/examples/one-host.cfg etc/examples/three-brokers.cfg etc/examples/three-hosts.cfg \
	etc/examples/two-racks.cfg
dist_dfsexamples_DATA += etc/examples/ganesha.conf etc/examples/sftp.conf etc/examples/dfs.pam
# Found by bash-completion under the name of each program.
bashcompdir = $(datadir)/bash-completion/completions
dist_bashcomp_DATA = etc/completion/dfs-client etc/completion/dfs-cluster
zshcompdir = $(datadir)/zsh/site-functions
dist_zshcomp_DATA = etc/completion/_dfs
# Debian packages: etc/package.
EXTRA_DIST += etc/package etc/debian
# For containers: doc/admin/containers.md.
EXTRA_DIST += etc/container/build etc/container/dfs-node etc/container/Containerfile etc/compose/compose.yaml \
	etc/kubernetes/cluster.cfg etc/kubernetes/dfs.yaml
# For those who watch it with Prometheus and Grafana.
dfsmonitoringdir = $(docdir)/monitoring
dist_dfsmonitoring_DATA = etc/prometheus/dfs.rules.yml etc/grafana/dfs.json
# Commands for the section "alarm" of cluster.cfg, and the rules for logrotate.
dfsalarmdir = $(pkgdatadir)
dist_dfsalarm_SCRIPTS = etc/alarm/alarm-mail etc/alarm/alarm-webhook
dfslogrotatedir = $(pkgdatadir)/logrotate
dist_dfslogrotate_DATA = etc/logrotate/dfs
# The programs of the units dfs-file-server and dfs-remount@.
dist_pkgdata_SCRIPTS = etc/mount/file-server etc/mount/remount
