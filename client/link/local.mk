# How trees of other clusters come here.
noinst_LIBRARIES += client/link/liblink.a
client_link_liblink_a_SOURCES = \
	client/link/plan.c client/link/settings.c client/link/settings.h \
	client/link/apply.c client/link/apply.h \
	client/link/check.c client/link/check.h \
	client/link/compare.c client/link/compare.h \
	client/link/guests.c client/link/guests.h \
	client/link/known.c client/link/known.h \
	client/link/late.c client/link/late.h \
	client/link/merge.c client/link/merge.h \
	client/link/pace.c client/link/pace.h \
	client/link/pull.c client/link/pull.h \
	client/link/settle.c client/link/settle.h \
	client/link/touched.c client/link/touched.h \
	client/link/trees.c client/link/trees.h \
	client/link/unchanged.c client/link/unchanged.h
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
client_dfs_link_SOURCES = client/link/main.c client/link/follower.c client/link/follower.h \
	client/link/follower_private.h client/link/follower_round.c
client_dfs_link_LDADD = client/link/liblink.a client/libdfs-internal.la msgs/libmsgs.la \
	$(JANSSON_LIBS)
