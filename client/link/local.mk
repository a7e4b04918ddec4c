# dfs-link, and the library for mirrors that it shares with dfs-client.
noinst_LIBRARIES += client/link/liblink.a
client_link_liblink_a_SOURCES = \
	client/link/apply.c client/link/apply.h \
	client/link/change_tracker.c client/link/change_tracker.h \
	client/link/check.c client/link/check.h \
	client/link/compare.c client/link/compare.h \
	client/link/content_compare.c client/link/content_compare.h \
	client/link/fence.c client/link/fence.h \
	client/link/list_stream.c client/link/list_stream.h \
	client/link/merge.c client/link/merge.h \
	client/link/mirror_record.c client/link/mirror_record.h \
	client/link/plan.c \
	client/link/precondition.c client/link/precondition.h \
	client/link/remote_clusters.c client/link/remote_clusters.h \
	client/link/remote_users.c client/link/remote_users.h \
	client/link/settings.c client/link/settings.h \
	client/link/throttle.c client/link/throttle.h
UNIT_TESTS += t/unit/link_compare t/unit/link_rules t/unit/link_pace t/unit/link_touched
t_unit_link_compare_SOURCES = t/unit/link_compare.c t/unit/link_model.c t/unit/link_model.h
t_unit_link_rules_SOURCES = t/unit/link_rules.c t/unit/link_model.c t/unit/link_model.h
t_unit_link_pace_SOURCES = t/unit/link_pace.c
t_unit_link_touched_SOURCES = t/unit/link_touched.c t/unit/link_model.c t/unit/link_model.h
t_unit_link_touched_LDADD = $(t_unit_link_compare_LDADD)
t_unit_link_pace_LDADD = $(t_unit_link_compare_LDADD)
t_unit_link_rules_LDADD = $(t_unit_link_compare_LDADD)
t_unit_link_compare_LDADD = client/link/liblink.a msgs/libmsgs.la $(CMOCKA_LIBS)
bin_PROGRAMS += client/dfs-link
client_dfs_link_SOURCES = client/link/main.c client/link/mirror_sync.c client/link/mirror_sync.h \
	client/link/mirror_sync_private.h client/link/mirror_sync_round.c
client_dfs_link_LDADD = client/link/liblink.a client/libdfs-internal.la msgs/libmsgs.la \
	$(JANSSON_LIBS)
