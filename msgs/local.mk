noinst_LIBRARIES += msgs/libmsgs.a
msgs_generated = \
	msgs/entry.pb-c.c msgs/entry.pb-c.h \
	msgs/control.pb-c.c msgs/control.pb-c.h \
	msgs/record.pb-c.c msgs/record.pb-c.h
nodist_msgs_libmsgs_a_SOURCES = $(msgs_generated)
msgs/%.pb-c.o: private WARN_CFLAGS = -w
BUILT_SOURCES += $(msgs_generated)
CLEANFILES += $(msgs_generated)
EXTRA_DIST += msgs/entry.proto msgs/control.proto msgs/record.proto
msgs_libmsgs_a_SOURCES = \
	msgs/check.c msgs/check.h \
	msgs/chunk_cipher.c msgs/chunk_cipher.h \
	msgs/copykey.c msgs/copykey.h \
	msgs/counters.c msgs/counters.h msgs/counter_table.h \
	msgs/ciphers.c msgs/ciphers.h \
	msgs/features.h msgs/flush.h \
	msgs/level.c msgs/level.h \
	msgs/level_rows.c msgs/level_rows_frozen.h \
	msgs/listing_entry.c msgs/listing_entry.h \
	msgs/local_xattrs.c msgs/local_xattrs.h \
	msgs/mark.c msgs/mark.h \
	msgs/message.h \
	msgs/node.c msgs/node.h \
	msgs/operation.c msgs/operation.h msgs/operation_table.h \
	msgs/request_table.h \
	msgs/transport/request.c msgs/transport/request.h \
	msgs/usage.h \
	msgs/rate_limit.h msgs/test_chunk.h \
	msgs/xattr_set.c msgs/xattr_set.h \
	msgs/version_id.c msgs/version_id.h \
	msgs/lifecycle.c msgs/lifecycle.h \
	msgs/notification.h \
	msgs/retention.c msgs/retention.h \
	msgs/key_path.c msgs/key_path.h \
	msgs/access.h msgs/caller.h msgs/public_grant.h \
	msgs/path.c msgs/path.h \
	msgs/posix_acl.c msgs/posix_acl.h \
	msgs/level_values.c \
	msgs/reason.c msgs/reason.h msgs/reason_arguments.h msgs/reason_table.h \
	msgs/reason_text.c \
	msgs/unpack.c msgs/unpack.h \
	msgs/health/condition.c msgs/health/condition.h msgs/health/condition_table.h \
	msgs/health/mirror_summary.c msgs/health/mirror_summary.h \
	msgs/health/heartbeat.h \
	msgs/config/cluster.c msgs/config/cluster.h \
	msgs/config/cluster_check.c \
	msgs/config/cluster_bucket.c msgs/config/cluster_bucket.h \
	msgs/config/cluster_disks.c \
	msgs/config/disk_guard.c msgs/config/disk_guard.h \
	msgs/config/epoch_file.c msgs/config/epoch_file.h \
	msgs/config/cluster_find.c \
	msgs/config/cluster_gateway.c \
	msgs/config/public_url.c \
	msgs/config/public_url.h \
	msgs/config/cluster_read.h \
	msgs/config/cluster_refused.c \
	msgs/config/cluster_unknown.c \
	msgs/config/cluster_webhooks.c \
	msgs/config/cluster_schema.c msgs/config/cluster_schema.h msgs/config/cluster_schema_nodes.c \
	msgs/auth/node_files.c msgs/auth/node_files.h \
	msgs/config/cluster_settings.c msgs/config/cluster_settings.h \
	msgs/auth/access_secret.c msgs/auth/access_secret.h \
	msgs/auth/broker_list.c msgs/auth/broker_list.h \
	msgs/auth/grant.c msgs/auth/grant.h \
	msgs/auth/handle.c msgs/auth/handle.h \
	msgs/auth/invitation.c msgs/auth/invitation.h \
	msgs/auth/keys.c msgs/auth/keys.h msgs/auth/names.h \
	msgs/auth/credentials.c msgs/auth/credentials.h \
	msgs/auth/key_grant.c msgs/auth/key_grant.h msgs/auth/key_policy.c \
	msgs/auth/session_token.c msgs/auth/session_token.h \
	msgs/auth/text_token.c msgs/auth/text_token.h \
	msgs/auth/user_name.c msgs/auth/user_name.h \
	msgs/auth/user_numbers.c msgs/auth/user_numbers.h \
	msgs/auth/account.c msgs/auth/account.h \
	msgs/auth/token.c msgs/auth/token.h \
	msgs/frames/aead.c msgs/frames/aead.h \
	msgs/frames/bundle.c msgs/frames/bundle.h \
	msgs/frames/cells.c msgs/frames/cells.h \
	msgs/frames/frame.c msgs/frames/frame.h \
	msgs/frames/redundancy.c msgs/frames/redundancy.h \
	msgs/frames/tolerance.c msgs/frames/tolerance.h msgs/policy_change.c msgs/policy_change.h \
	msgs/frames/stripe.c msgs/frames/stripe.h \
	msgs/frames/frame_send.c msgs/frames/frame_send.h \
	msgs/crypto/chunk_crypto.c msgs/crypto/chunk_crypto.h \
	msgs/crypto/keywrap.c msgs/crypto/keywrap.h \
	msgs/crypto/key_list.c msgs/crypto/key_list.h \
	msgs/crypto/key_source.c msgs/crypto/key_source.h \
	msgs/crypto/segments.c msgs/crypto/segments.h \
	msgs/transport/bad_peers.c msgs/transport/bad_peers.h \
	msgs/transport/envelope.c msgs/transport/envelope.h \
	msgs/transport/frame_link.c msgs/transport/frame_link.h \
	msgs/health/path_fault.h \
	msgs/transport/net_probe.c msgs/transport/net_probe.h \
	msgs/transport/message_limit.c msgs/transport/message_limit.h \
	msgs/transport/sock.c msgs/transport/sock.h \
	msgs/transport/sock_poll.c \
	msgs/transport/zap.c msgs/transport/zap.h \
	msgs/backup/backup.c msgs/backup/backup.h \
	msgs/backup/backup_block.h \
	msgs/backup/backup_read.c \
	msgs/backup/backup_cipher.c msgs/backup/backup_cipher.h
msgs_libs = msgs/libmsgs.a $(common_libs) $(ZSTD_LIBS) $(SODIUM_LIBS) $(ZMQ_LIBS)

msgs/%.pb-c.c msgs/%.pb-c.h: msgs/%.proto
	$(AM_V_GEN)$(MKDIR_P) msgs && $(PROTOC_C) --proto_path=$(top_srcdir)/msgs --c_out=msgs $<
UNIT_TESTS += t/unit/msgs/cluster_config
t_unit_msgs_cluster_config_SOURCES = t/unit/msgs/cluster_config.c
t_unit_msgs_cluster_config_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/msgs/counters
t_unit_msgs_counters_SOURCES = t/unit/msgs/counters.c
t_unit_msgs_counters_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/msgs/backup_encrypted
t_unit_msgs_backup_encrypted_SOURCES = t/unit/msgs/backup_encrypted.c
t_unit_msgs_backup_encrypted_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/msgs/backup
t_unit_msgs_backup_SOURCES = t/unit/msgs/backup.c
t_unit_msgs_backup_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/msgs/encryption
t_unit_msgs_encryption_SOURCES = t/unit/msgs/encryption.c
t_unit_msgs_encryption_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/msgs/levels
t_unit_msgs_levels_SOURCES = t/unit/msgs/levels.c
t_unit_msgs_levels_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/msgs/reasons
t_unit_msgs_reasons_SOURCES = t/unit/msgs/reasons.c
t_unit_msgs_reasons_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/msgs/msgs t/unit/msgs/sockets t/unit/msgs/sock_poll
t_unit_msgs_msgs_SOURCES = t/unit/msgs/msgs.c
t_unit_msgs_msgs_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
t_unit_msgs_sockets_SOURCES = t/unit/msgs/sockets.c t/unit/broker/broker_tcp.c
t_unit_msgs_sockets_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
t_unit_msgs_sock_poll_SOURCES = t/unit/msgs/sock_poll.c t/unit/broker/broker_tcp.c
t_unit_msgs_sock_poll_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/msgs/sock_detach
t_unit_msgs_sock_detach_SOURCES = t/unit/msgs/sock_detach.c
t_unit_msgs_sock_detach_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/msgs/aead t/fuzz/frame t/fuzz/invitation t/fuzz/unpack
t_unit_msgs_aead_SOURCES = t/unit/msgs/aead.c
t_unit_msgs_aead_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
t_fuzz_frame_SOURCES = t/fuzz/frame.c
t_fuzz_frame_LDADD = $(msgs_libs)
t_fuzz_invitation_SOURCES = t/fuzz/invitation.c
t_fuzz_invitation_LDADD = $(msgs_libs)
t_fuzz_unpack_SOURCES = t/fuzz/unpack.c
t_fuzz_unpack_LDADD = $(msgs_libs)
UNIT_TESTS += t/unit/msgs/cells t/unit/msgs/stripe t/unit/msgs/redundancy t/fuzz/cells
t_unit_msgs_cells_SOURCES = t/unit/msgs/cells.c
t_unit_msgs_cells_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
t_unit_msgs_redundancy_SOURCES = t/unit/msgs/redundancy.c
t_unit_msgs_redundancy_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
t_unit_msgs_stripe_SOURCES = t/unit/msgs/stripe.c
t_unit_msgs_stripe_LDADD = $(msgs_libs) $(CMOCKA_LIBS)
t_fuzz_cells_SOURCES = t/fuzz/cells.c
t_fuzz_cells_LDADD = $(msgs_libs)
UNIT_TESTS += t/fuzz/backup
t_fuzz_backup_SOURCES = t/fuzz/backup.c
t_fuzz_backup_LDADD = $(msgs_libs)
if FUZZ
noinst_PROGRAMS += t/fuzz/backup_search
t_fuzz_backup_search_SOURCES = t/fuzz/backup.c
t_fuzz_backup_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_backup_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_backup_search_LDADD = $(msgs_libs)
noinst_PROGRAMS += t/fuzz/cells_search
t_fuzz_cells_search_SOURCES = t/fuzz/cells.c
t_fuzz_cells_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_cells_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_cells_search_LDADD = $(msgs_libs)
noinst_PROGRAMS += t/fuzz/invitation_search
t_fuzz_invitation_search_SOURCES = t/fuzz/invitation.c
t_fuzz_invitation_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_invitation_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_invitation_search_LDADD = $(msgs_libs)
noinst_PROGRAMS += t/fuzz/unpack_search
t_fuzz_unpack_search_SOURCES = t/fuzz/unpack.c
t_fuzz_unpack_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_unpack_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_unpack_search_LDADD = $(msgs_libs)
noinst_PROGRAMS += t/fuzz/frame_search
t_fuzz_frame_search_SOURCES = t/fuzz/frame.c
t_fuzz_frame_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_frame_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_frame_search_LDADD = $(msgs_libs)
endif
