/* SPDX-License-Identifier: MPL-2.0 */
/* Implements bucket_name.h. */
#include "client/gateway/s3/protocol/bucket_name.h"

#include <ctype.h>
#include <string.h>

bool s3_is_bucket_name (const char *name)
{
    size_t len = strlen (name);
    if (len < 3 || len > 63 || !isalnum ((unsigned char)name[len - 1]) ||
        strstr (name, ".."))
        return false;
    for (const char *p = name; *p; p++)
        if (!islower ((unsigned char)*p) && !isdigit ((unsigned char)*p) &&
            (p == name || (*p != '.' && *p != '-')))
            return false;
    return true;
}
