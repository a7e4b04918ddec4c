noinst_LIBRARIES += worker/store/libstore.a
worker_store_libstore_a_SOURCES = \
	worker/store/store.h worker/store/backend.c worker/store/backend.h \
	worker/store/records/batch.c worker/store/records/batch.h \
	worker/store/records/content.c worker/store/records/content.h \
	worker/store/records/record.c worker/store/records/record.h \
	worker/store/records/scan.c worker/store/records/scan.h \
	worker/store/index/changes.c worker/store/index/changes.h \
	worker/store/index/checkpoint.c \
	worker/store/index/entry.c worker/store/index/entry.h \
	worker/store/index/index.c worker/store/index/index.h \
	worker/store/index/index_private.h \
	worker/store/index/read_history.c worker/store/index/read_history.h \
	worker/store/index/side_read.c \
	worker/store/index/upkeep.c \
	worker/store/index/usage.c \
	worker/store/disk/cache.c worker/store/disk/cache.h \
	worker/store/disk/direct_read.c \
	worker/store/disk/disk.c worker/store/disk/disk.h \
	worker/store/disk/disk_class.c \
	worker/store/disk/extent_free.c \
	worker/store/disk/fold.c \
	worker/store/disk/index_place.c \
	worker/store/disk/patience.c \
	worker/store/disk/ring.c worker/store/disk/ring.h \
	worker/store/disk/spare.c \
	worker/store/disk/store_private.h \
	worker/store/disk/volume.c \
	worker/store/disk/volume_list.c \
	worker/store/write/append.c worker/store/write/append.h \
	worker/store/write/commit.c \
	worker/store/write/reserve.c \
	worker/store/write/shards.c \
	worker/store/write/stage.c \
	worker/store/reader.c \
	worker/store/recovery/last_batch.c worker/store/recovery/last_batch.h \
	worker/store/recovery/recover.c \
	worker/store/maintenance/compact.c \
	worker/store/maintenance/keeper.c \
	worker/store/maintenance/move.c worker/store/maintenance/move.h \
	worker/store/maintenance/reclaim.c \
	worker/store/maintenance/scrub.c worker/store/maintenance/scrub.h \
	worker/store/maintenance/scrub_audit.c \
	worker/store/maintenance/scrub_volume.c \
	worker/store/maintenance/test_chunks.c worker/store/maintenance/test_chunks.h \
	worker/store/maintenance/unfinished.c worker/store/maintenance/unfinished.h \
	worker/store/maintenance/watch.c \
	worker/store/maintenance/drain.c worker/store/maintenance/drain.h \
	worker/store/maintenance/tier_plan.c worker/store/maintenance/tier_plan.h \
	worker/store/maintenance/tiers.c worker/store/maintenance/tiers.h \
	worker/store/disk_open.c \
	worker/store/dump.c \
	worker/store/format.c \
	worker/store/heal.c \
	worker/store/stopped.c \
	worker/store/store.c
store_libs = worker/store/libstore.a $(msgs_libs) $(URING_LIBS)

store_test_common = t/lib/storetest.c t/lib/storetest.h
UNIT_TESTS += t/unit/worker/store/store_record t/unit/worker/store/store_basic \
	t/unit/worker/store/store_tend t/unit/worker/store/store_fault \
	t/unit/worker/store/store_damage t/unit/worker/store/store_golden \
	t/unit/worker/store/store_order t/unit/worker/store/store_space \
	t/unit/worker/store/store_full t/unit/worker/store/store_trouble \
	t/unit/worker/store/store_errors t/unit/worker/store/store_read \
	t/unit/worker/store/store_usage t/unit/worker/store/store_tiers \
	t/unit/worker/store/store_shards t/unit/worker/store/store_index_place \
	t/unit/worker/store/store_flushes t/unit/worker/store/store_heal t/fuzz/record
EXTENDED_SIMULATIONS += t/unit/worker/store/store_tier_faults t/unit/worker/store/store_scale
t_unit_worker_store_store_record_SOURCES = t/unit/worker/store/store_record.c
t_unit_worker_store_store_record_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_basic_SOURCES = t/unit/worker/store/store_basic.c $(store_test_common)
t_unit_worker_store_store_basic_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_tend_SOURCES = t/unit/worker/store/store_tend.c $(store_test_common)
t_unit_worker_store_store_tend_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_flushes_SOURCES = t/unit/worker/store/store_flushes.c $(store_test_common)
t_unit_worker_store_store_flushes_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_order_SOURCES = t/unit/worker/store/store_order.c $(store_test_common)
t_unit_worker_store_store_order_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_space_SOURCES = t/unit/worker/store/store_space.c $(store_test_common)
t_unit_worker_store_store_space_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_trouble_SOURCES = t/unit/worker/store/store_trouble.c $(store_test_common)
t_unit_worker_store_store_trouble_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_read_SOURCES = t/unit/worker/store/store_read.c $(store_test_common)
t_unit_worker_store_store_read_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=posix_fadvise
t_unit_worker_store_store_read_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_usage_SOURCES = t/unit/worker/store/store_usage.c $(store_test_common)
t_unit_worker_store_store_usage_LDADD = $(store_libs) $(CMOCKA_LIBS)
tier_fixture = t/unit/worker/store/tier_fixture.c t/unit/worker/store/tier_fixture.h \
	$(store_test_common)
t_unit_worker_store_store_tier_faults_SOURCES = t/unit/worker/store/store_tier_faults.c \
	t/lib/iofault.c t/lib/iofault.h $(tier_fixture)
t_unit_worker_store_store_tier_faults_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_shards_SOURCES = t/unit/worker/store/store_shards.c \
	t/lib/iofault.c t/lib/iofault.h $(tier_fixture)
t_unit_worker_store_store_shards_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_index_place_SOURCES = t/unit/worker/store/store_index_place.c \
	t/lib/iofault.c t/lib/iofault.h $(tier_fixture)
t_unit_worker_store_store_index_place_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_scale_SOURCES = t/unit/worker/store/store_scale.c $(tier_fixture)
t_unit_worker_store_store_scale_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_tiers_SOURCES = t/unit/worker/store/store_tiers.c $(tier_fixture)
t_unit_worker_store_store_tiers_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_errors_SOURCES = t/unit/worker/store/store_errors.c t/lib/iofault.c \
	t/lib/iofault.h $(store_test_common)
t_unit_worker_store_store_errors_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_full_SOURCES = t/unit/worker/store/store_full.c $(store_test_common)
t_unit_worker_store_store_full_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_fault_SOURCES = t/unit/worker/store/store_fault.c t/lib/iofault.c \
	t/lib/iofault.h $(store_test_common)
t_unit_worker_store_store_fault_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_damage_SOURCES = t/unit/worker/store/store_damage.c $(store_test_common)
t_unit_worker_store_store_damage_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_heal_SOURCES = t/unit/worker/store/store_heal.c $(store_test_common)
t_unit_worker_store_store_heal_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=volume_check
t_unit_worker_store_store_heal_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_unit_worker_store_store_golden_SOURCES = t/unit/worker/store/store_golden.c $(store_test_common)
t_unit_worker_store_store_golden_LDADD = $(store_libs) $(CMOCKA_LIBS)
# The fuzzer is an ordinary test, too; with --enable-fuzz it searches.
t_fuzz_record_SOURCES = t/fuzz/record.c
t_fuzz_record_LDADD = $(store_libs)
if FUZZ
noinst_PROGRAMS += t/fuzz/record_search
t_fuzz_record_search_SOURCES = t/fuzz/record.c
t_fuzz_record_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_record_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_record_search_LDADD = $(store_libs)
endif

check_PROGRAMS += t/bench/store_bench t/bench/open_bench t/bench/fill_store
t_bench_fill_store_SOURCES = t/bench/fill_store.c
t_bench_fill_store_LDADD = $(store_libs)
EXTRA_DIST += t/bench/worker-start
t_bench_open_bench_SOURCES = t/bench/open_bench.c $(store_test_common)
t_bench_open_bench_LDADD = $(store_libs) $(CMOCKA_LIBS)
t_bench_store_bench_SOURCES = t/bench/store_bench.c $(store_test_common)
t_bench_store_bench_LDADD = $(store_libs) $(CMOCKA_LIBS)
# Ways to write to a disk, io_uring among them (needs liburing).
EXTRA_PROGRAMS += t/bench/disk_bench
t_bench_disk_bench_SOURCES = t/bench/disk_bench.c
t_bench_disk_bench_LDADD = $(common_libs) $(URING_LIBS)
