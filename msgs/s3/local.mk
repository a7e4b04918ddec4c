# The S3 client of dfs-worker and dfs-client. It loads libcurl at run time (libcurl.h).
noinst_LIBRARIES += msgs/s3/libs3.a
msgs_s3_libs3_a_SOURCES = \
	msgs/s3/libcurl.c msgs/s3/libcurl.h \
	msgs/s3/s3_client.c msgs/s3/s3_client.h \
	msgs/s3/s3_credentials.c msgs/s3/s3_credentials.h \
	msgs/s3/s3_operations.c msgs/s3/s3_private.h \
	msgs/s3/s3_read.c \
	msgs/s3/s3_sign.c \
	msgs/s3/s3_xml.c msgs/s3/s3_xml.h \
	msgs/s3/xml_read.c msgs/s3/xml_read.h
msgs_s3_libs3_a_CFLAGS = $(AM_CFLAGS) $(CURL_CFLAGS) $(EXPAT_CFLAGS)
