/* SPDX-License-Identifier: MPL-2.0 */
/* A browser states its scheme in Origin. For other clients, a proxy may report it. */
#include "client/gateway/http/scheme.h"

#include <ctype.h>
#include <string.h>

static enum scheme scheme_of_origin (const char *origin)
{
    static const char *const local[] = {"http://localhost", "http://127.0.0.1",
                                        "http://[::1]"};

    for (size_t i = 0; i < sizeof local / sizeof *local; i++) {
        const size_t len = strlen (local[i]);

        if (strncmp (origin, local[i], len) == 0 &&
            (!origin[len] || origin[len] == ':'))
            return SCHEME_LOOPBACK;
    }
    return strncmp (origin, "http://", 7) == 0    ? SCHEME_HTTP
           : strncmp (origin, "https://", 8) == 0 ? SCHEME_HTTPS
                                                  : SCHEME_UNKNOWN;
}

/* One hop with plain HTTP makes the result SCHEME_HTTP. */
static enum scheme scheme_of_proxies (const head_t *head)
{
    static const char *const marks[][2] = {{"x-forwarded-proto", "http"},
                                           {"forwarded", "proto=http"},
                                           {"forwarded", "proto=\"http"}};
    enum scheme scheme = SCHEME_UNKNOWN;

    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        for (const char *at = head_field (head, marks[i][0]);
             at && (at = strcasestr (at, marks[i][1]));) {
            at += strlen (marks[i][1]);
            if (tolower ((unsigned char)*at) != 's')
                return SCHEME_HTTP;
            scheme = SCHEME_HTTPS;
        }
    return scheme;
}

enum scheme scheme_of_client (const head_t *head)
{
    const char *origin = head_field (head, "origin");
    const enum scheme scheme = origin ? scheme_of_origin (origin) : SCHEME_UNKNOWN;

    return scheme != SCHEME_UNKNOWN ? scheme : scheme_of_proxies (head);
}
