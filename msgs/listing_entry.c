/* SPDX-License-Identifier: MPL-2.0 */
/* All integers are little-endian, and unpacking checks every length. */
#include "msgs/listing_entry.h"

#include <string.h>

#include "common/bytes.h"

/* Offsets in the fixed part of an entry. The path and the extended attributes follow
 * it. Each attribute starts with the lengths of its name and its value. The
 * attributes of an encrypted entry start with its key ID, under an empty name. A
 * serial comes next, under the name "\0", which older clients never look up. */
enum {
    AT_INODE = 0,
    AT_SIZE = 8,
    AT_VERSION = 16,
    AT_MTIME = 24,
    AT_CTIME = 32,
    AT_MODE = 40,
    AT_TYPE = 42,
    AT_SPECIAL = 43, /* holds the setuid flag for a directory */
    AT_XATTRS_LEN = 44,
    AT_PATH_LEN = 48,
    FIXED = 50,
    XATTR_FIXED = 6,
    KEY_XATTR = XATTR_FIXED + 8,
    SERIAL_XATTR = XATTR_FIXED + 1 + 8,
};

static bool has_key_xattr (const Dfs__Attr *attr)
{
    return attr->key_id && attr->n_xattrs > 0;
}

static size_t xattrs_size (const Dfs__Attr *attr)
{
    size_t size =
        (has_key_xattr (attr) ? KEY_XATTR : 0u) + (attr->serial ? SERIAL_XATTR : 0u);

    for (size_t i = 0; i < attr->n_xattrs; i++)
        size += XATTR_FIXED + attr->xattrs[i]->name.len + attr->xattrs[i]->value.len;
    return size;
}

size_t listing_entry_size (size_t path_len, const Dfs__Attr *attr)
{
    return FIXED + path_len + xattrs_size (attr);
}

void listing_entry_pack (const void *path, size_t path_len, const Dfs__Attr *attr,
                         uint8_t *out)
{
    put_le64 (out + AT_INODE, attr->inode);
    put_le64 (out + AT_SIZE, attr->size);
    put_le64 (out + AT_VERSION, attr->version);
    put_le64 (out + AT_MTIME, attr->mtime_ns);
    put_le64 (out + AT_CTIME, attr->ctime_ns);
    put_le16 (out + AT_MODE, (uint16_t)attr->mode);
    out[AT_TYPE] = (uint8_t)attr->type;
    out[AT_SPECIAL] = (uint8_t)(attr->has_special ? (int)attr->special : attr->setuid);
    put_le32 (out + AT_XATTRS_LEN, (uint32_t)xattrs_size (attr));
    put_le16 (out + AT_PATH_LEN, (uint16_t)path_len);
    out = mempcpy (out + FIXED, path, path_len);
    if (has_key_xattr (attr)) {
        put_le16 (out, 0);
        put_le32 (out + 2, sizeof attr->key_id);
        put_le64 (out + XATTR_FIXED, attr->key_id);
        out += KEY_XATTR;
    }
    if (attr->serial) {
        put_le16 (out, 1);
        put_le32 (out + 2, sizeof attr->serial);
        out[XATTR_FIXED] = 0;
        put_le64 (out + XATTR_FIXED + 1, attr->serial);
        out += SERIAL_XATTR;
    }
    for (size_t i = 0; i < attr->n_xattrs; i++) {
        const Dfs__Xattr *xattr = attr->xattrs[i];

        put_le16 (out, (uint16_t)xattr->name.len);
        put_le32 (out + 2, (uint32_t)xattr->value.len);
        out = mempcpy (out + XATTR_FIXED, xattr->name.data, xattr->name.len);
        out = mempcpy (out, xattr->value.data, xattr->value.len);
    }
}

bool listing_entry_unpack (const ProtobufCBinaryData *rows, size_t *at,
                           listing_entry_t *entry)
{
    size_t left = rows->len - *at;

    if (left < FIXED)
        return false;
    uint8_t *p = rows->data + *at;
    size_t path_len = get_le16 (p + AT_PATH_LEN),
           xattrs_len = get_le32 (p + AT_XATTRS_LEN);
    if (path_len > left - FIXED || xattrs_len > left - FIXED - path_len)
        return false;
    entry->path = (ProtobufCBinaryData){path_len, p + FIXED};
    entry->xattrs = (ProtobufCBinaryData){xattrs_len, p + FIXED + path_len};
    dfs__attr__init (&entry->attr);
    entry->attr.inode = get_le64 (p + AT_INODE);
    entry->attr.size = get_le64 (p + AT_SIZE);
    entry->attr.version = get_le64 (p + AT_VERSION);
    entry->attr.mtime_ns = get_le64 (p + AT_MTIME);
    entry->attr.has_ctime_ns = true;
    entry->attr.ctime_ns = get_le64 (p + AT_CTIME);
    entry->attr.mode = get_le16 (p + AT_MODE);
    entry->attr.type = p[AT_TYPE];
    if (entry->attr.type == DFS__FILE_TYPE__FILE_DIRECTORY)
        entry->attr.has_setuid = entry->attr.setuid = p[AT_SPECIAL] != 0;
    else {
        entry->attr.has_special = p[AT_SPECIAL] != 0;
        entry->attr.special = p[AT_SPECIAL];
    }
    if (xattrs_len >= KEY_XATTR && get_le16 (entry->xattrs.data) == 0) {
        entry->attr.has_key_id = true;
        entry->attr.key_id = get_le64 (entry->xattrs.data + XATTR_FIXED);
        entry->xattrs.data += KEY_XATTR;
        entry->xattrs.len -= KEY_XATTR;
    }
    if (entry->xattrs.len >= SERIAL_XATTR && entry->xattrs.data[XATTR_FIXED] == 0) {
        entry->attr.has_serial = true;
        entry->attr.serial = get_le64 (entry->xattrs.data + XATTR_FIXED + 1);
        entry->xattrs.data += SERIAL_XATTR;
        entry->xattrs.len -= SERIAL_XATTR;
    }
    *at += FIXED + path_len + xattrs_len;
    return true;
}

bool listing_entry_next_xattr (const listing_entry_t *entry, size_t *at,
                               Dfs__Xattr *out)
{
    size_t left = entry->xattrs.len - *at;

    if (left < XATTR_FIXED)
        return false;
    uint8_t *p = entry->xattrs.data + *at;
    const size_t name_len = get_le16 (p), value_len = get_le32 (p + 2);
    left -= XATTR_FIXED;
    if (name_len > left || value_len > left - name_len)
        return false;
    dfs__xattr__init (out);
    out->name = (ProtobufCBinaryData){name_len, p + XATTR_FIXED};
    out->value = (ProtobufCBinaryData){value_len, p + XATTR_FIXED + name_len};
    out->has_value = true;
    *at += XATTR_FIXED + name_len + value_len;
    return true;
}

const void *listing_entry_xattr (const listing_entry_t *entry, const char *name,
                                 size_t *size)
{
    Dfs__Xattr xattr;

    for (size_t at = 0; listing_entry_next_xattr (entry, &at, &xattr);)
        if (xattr.name.len == strlen (name) &&
            memcmp (xattr.name.data, name, xattr.name.len) == 0) {
            *size = xattr.value.len;
            return xattr.value.data;
        }
    return NULL;
}
