# SPDX-License-Identifier: MPL-2.0
# cluster.c and session.c replace the network of the client, and people_sim.c replaces ldapsearch.
UNIT_TESTS += t/sim/people/people_sim
t_sim_people_people_sim_SOURCES = \
	t/sim/people/annex.c t/sim/people/cluster.c t/sim/people/minio.c \
	t/sim/people/model.c t/sim/people/people.h t/sim/people/people_sim.c \
	t/sim/people/session.c $(ns_fixture)
# Both layers define bucket_find. Only that of the broker, which comes first, is called.
t_sim_people_people_sim_LDFLAGS = $(AM_LDFLAGS) -Wl,--allow-multiple-definition \
	-Wl,--wrap=client_ask,--wrap=client_check,--wrap=client_facts \
	-Wl,--wrap=client_change,--wrap=client_change_with,--wrap=dfs_close \
	-Wl,--wrap=client_report_backup,--wrap=client_has_level,--wrap=dfs_link_limits \
	-Wl,--wrap=status_count_workers,--wrap=access_keys_load_legacy,--wrap=dfs_read_at \
	-Wl,--wrap=list_with_xattrs,--wrap=tool_error,--wrap=tool_say,--wrap=directory_search \
	-Wl,--wrap=remote_clusters_open,--wrap=cluster_load_client,--wrap=cluster_destroy \
	-Wl,--wrap=keys_load_secret,--wrap=clusters_own_name,--wrap=clusters_config \
	-Wl,--wrap=dfs_get_memory,--wrap=dfs_put_memory,--wrap=dfs_unlink,--wrap=dfs_mkdir \
	-Wl,--wrap=mirror_records_taken_from,--wrap=tree_each,--wrap=tree_stat,--wrap=tool_open \
	-Wl,--wrap=mirror_records_load \
	-Wl,--wrap=dfs_dir_open,--wrap=dfs_dir_read,--wrap=dfs_dir_close,--wrap=dfs_xattr_many
t_sim_people_people_sim_LDADD = broker/libnamespace.a $(client_dfs_client_LDADD) $(ns_libs)
