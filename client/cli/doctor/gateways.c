/* SPDX-License-Identifier: MPL-2.0 */
/* Sends a request without credentials to both ports of each gateway, and to the public
 * URLs. Only for these must the certificate be valid, because users connect to them. */
#include "client/cli/doctor/gateways.h"

#include <stdlib.h>

#include "client/tool/output.h"
#include "common/memory.h"
#include "common/net/addresses.h"
#include "common/net/resolve.h"
#include "msgs/config/public_url.h"
#include "msgs/s3/libcurl.h"

typedef struct checker {
    const cluster_t *cluster;
    int timeout_ms;
    json_t *results;
} checker_t;

/* Returns NULL, or the problem as a static text. */
static const char *probe_url (const checker_t *self, const char *base, bool web,
                              bool verify)
{
    char *url = memory_printf ("%s/%s", base, web ? "health" : "");
    const char *authorities = getenv ("SSL_CERT_FILE");
    CURL *curl = libcurl.easy_init ();
    struct curl_header *header;
    long status = 0;

    libcurl.easy_setopt (curl, CURLOPT_URL, url);
    libcurl.easy_setopt (curl, CURLOPT_NOBODY, 1L);
    libcurl.easy_setopt (curl, CURLOPT_PROXY, "");
    libcurl.easy_setopt (curl, CURLOPT_TIMEOUT_MS, (long)self->timeout_ms);
    libcurl.easy_setopt (curl, CURLOPT_SSL_VERIFYPEER, (long)verify);
    libcurl.easy_setopt (curl, CURLOPT_SSL_VERIFYHOST, verify ? 2L : 0L);
    if (authorities)
        libcurl.easy_setopt (curl, CURLOPT_CAINFO, authorities);
    const CURLcode code = libcurl.easy_perform (curl);
    libcurl.easy_getinfo (curl, CURLINFO_RESPONSE_CODE, &status);
    const bool s3 = libcurl.easy_header (curl, "x-amz-request-id", 0, CURLH_HEADER, -1,
                                         &header) == CURLHE_OK;
    libcurl.easy_cleanup (curl);
    free (url);
    if (code == CURLE_PEER_FAILED_VERIFICATION)
        return "the certificate is untrusted, expired or for another name";
    if (code != CURLE_OK)
        return libcurl.easy_strerror (code);
    if (status >= 500)
        return "the server cannot reach the cluster";
    return (web ? status == 200 && !s3 : s3) ? NULL : "another service responds";
}

/* A NODE of NULL selects the public URL. */
static void check_endpoint (const checker_t *self, const cluster_node_t *node,
                            enum gateway_endpoint endpoint)
{
    cluster_node_t bound = node ? *node : (cluster_node_t){0};
    const bool loopback = bound.bind && cluster_is_loopback (bound.bind);

    if (loopback) /* as behind a proxy on the same host */
        bound.host = bound.bind;
    char *url = (node ? public_url_of_node : public_url) (self->cluster, &bound,
                                                          endpoint, NULL);
    const bool web = endpoint == GATEWAY_WEB;
    char own[ADDRESS_TEXT];
    /* Only its own host reaches a gateway on the loopback address, or knows a port that
     * the kernel has assigned. */
    const bool skipped =
        !url || (node && (loopback || public_url_is_hidden (node)) &&
                 resolve_local (node->host, own, sizeof own, self->timeout_ms,
                                &(dfs_error_t){0}) < 0);
    const char *problem = skipped ? NULL : probe_url (self, url, web, !node);

    json_array_append_new (self->results,
                           json_pack ("{s:o?, s:o?, s:s, s:o?, s:s, s:s?}", "name",
                                      node ? out_text (node->name) : NULL, "host",
                                      node ? out_text (node->host) : NULL, "interface",
                                      web ? "web" : "s3", "url",
                                      url ? out_text (url) : NULL, "result",
                                      skipped   ? "skipped"
                                      : problem ? "failed"
                                                : "ok",
                                      "problem", problem));
    free (url);
}

json_t *doctor_check_gateways (const cluster_t *cluster, int timeout_ms,
                               dfs_error_t *err)
{
    if (cluster->n_gateways == 0)
        return json_array ();
    if (libcurl_load (err) < 0)
        return NULL;
    const checker_t self = {cluster, timeout_ms, json_array ()};
    if (cluster->web_url)
        check_endpoint (&self, NULL, GATEWAY_WEB);
    if (cluster->s3_url)
        check_endpoint (&self, NULL, GATEWAY_S3);
    for (size_t i = 0; i < cluster->n_gateways; i++) {
        check_endpoint (&self, &cluster->gateways[i], GATEWAY_WEB);
        check_endpoint (&self, &cluster->gateways[i], GATEWAY_S3);
    }
    return self.results;
}
