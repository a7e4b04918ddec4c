/* SPDX-License-Identifier: MPL-2.0 */
/* The static files of the web interface, which assets.awk compiles into the program.
 * The table is constant. */
#ifndef WEB_ASSETS_H
#define WEB_ASSETS_H

#include <stddef.h>

typedef struct asset {
    const char *name, *text;
    size_t len;
} asset_t;

extern const asset_t assets[]; /* ends with an entry whose name is NULL */

#endif
