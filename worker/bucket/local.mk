# The store in an S3 bucket.
noinst_LIBRARIES += worker/bucket/libbucket.a
worker_bucket_libbucket_a_SOURCES = \
	worker/bucket/bucket.c worker/bucket/bucket.h worker/bucket/bucket_private.h \
	worker/bucket/download.c \
	worker/bucket/health.c \
	worker/bucket/keeper.c \
	worker/bucket/ledger.c worker/bucket/ledger.h \
	worker/bucket/object.c worker/bucket/object.h \
	worker/bucket/owner.c \
	worker/bucket/rows.c \
	worker/bucket/spool.c \
	worker/bucket/stopped.c \
	worker/bucket/upload.c
bucket_libs = worker/bucket/libbucket.a msgs/s3/libs3.a $(store_libs) $(EXPAT_LIBS)

bucket_fixture = t/unit/worker/bucket/bucket_fixture.c t/unit/worker/bucket/bucket_fixture.h \
	t/lib/s3_server.c t/lib/s3_server.h $(store_test_common)
bucket_test_libs = $(bucket_libs) $(MICROHTTPD_LIBS) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/worker/bucket/bucket_basic t/unit/worker/bucket/bucket_faults \
	t/unit/worker/bucket/bucket_crash t/unit/worker/bucket/bucket_input \
	t/unit/worker/bucket/bucket_owner t/unit/worker/bucket/bucket_api
t_unit_worker_bucket_bucket_owner_SOURCES = t/unit/worker/bucket/bucket_owner.c $(bucket_fixture)
t_unit_worker_bucket_bucket_owner_LDADD = $(bucket_test_libs)
t_unit_worker_bucket_bucket_api_SOURCES = t/unit/worker/bucket/bucket_api.c $(bucket_fixture)
t_unit_worker_bucket_bucket_api_LDADD = $(bucket_test_libs)
t_unit_worker_bucket_bucket_basic_SOURCES = t/unit/worker/bucket/bucket_basic.c $(bucket_fixture)
t_unit_worker_bucket_bucket_basic_LDADD = $(bucket_test_libs)
t_unit_worker_bucket_bucket_faults_SOURCES = t/unit/worker/bucket/bucket_faults.c $(bucket_fixture)
t_unit_worker_bucket_bucket_faults_LDADD = $(bucket_test_libs)
t_unit_worker_bucket_bucket_crash_SOURCES = t/unit/worker/bucket/bucket_crash.c \
	t/lib/iofault.c t/lib/iofault.h $(bucket_fixture)
t_unit_worker_bucket_bucket_crash_LDADD = $(bucket_test_libs)
t_unit_worker_bucket_bucket_input_SOURCES = t/unit/worker/bucket/bucket_input.c $(bucket_fixture)
t_unit_worker_bucket_bucket_input_LDADD = $(bucket_test_libs)

check_PROGRAMS += t/lib/s3_serve t/lib/bucket_put
t_lib_bucket_put_SOURCES = t/lib/bucket_put.c
t_lib_bucket_put_LDADD = $(bucket_libs)
t_lib_s3_serve_SOURCES = t/lib/s3_serve.c t/lib/s3_server.c t/lib/s3_server.h
t_lib_s3_serve_LDADD = $(common_libs) $(MICROHTTPD_LIBS)
