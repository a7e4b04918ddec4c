# SPDX-License-Identifier: MPL-2.0
# cluster.c replaces the network of the client, and people_sim.c replaces ldapsearch.
UNIT_TESTS += t/sim/people/people_sim
t_sim_people_people_sim_SOURCES = \
	t/sim/people/cluster.c t/sim/people/model.c t/sim/people/people.h \
	t/sim/people/people_sim.c $(ns_fixture)
# Both layers define bucket_find. Only that of the broker, which comes first, is called.
t_sim_people_people_sim_LDFLAGS = $(AM_LDFLAGS) -Wl,--allow-multiple-definition \
	-Wl,--wrap=client_query,--wrap=client_raw_query,--wrap=client_raw_change,--wrap=credentials_submit \
	-Wl,--wrap=client_report_backup,--wrap=client_has_level,--wrap=dfs_link_limits \
	-Wl,--wrap=status_count_workers,--wrap=access_keys_load_legacy,--wrap=dfs_read_at \
	-Wl,--wrap=list_with_xattrs,--wrap=tool_error,--wrap=tool_say,--wrap=directory_search
t_sim_people_people_sim_LDADD = broker/libnamespace.a $(client_dfs_client_LDADD) $(ns_libs)
