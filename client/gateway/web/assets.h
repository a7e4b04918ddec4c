/* SPDX-License-Identifier: MPL-2.0 */
/* The static files of the web interface, which assets.awk compiles into the program.
 * The table is constant. */
#ifndef CLIENT_GATEWAY_WEB_ASSETS_H
#define CLIENT_GATEWAY_WEB_ASSETS_H

#include <stddef.h>

typedef struct asset {
    const char *name, *text;
    size_t len;
} asset_t;

extern const asset_t assets[]; /* ends with an entry whose name is NULL */

#endif
