/* SPDX-License-Identifier: MPL-2.0 */
/* The actions and limits of public grants. dfs_people.h exports the same values. */
#ifndef MSGS_PUBLIC_GRANT_H
#define MSGS_PUBLIC_GRANT_H

enum public_action {
    PUBLIC_GET = 1,
    PUBLIC_PUT = 2,
    PUBLIC_DELETE = 4,
    PUBLIC_LIST = 8,
    PUBLIC_LIST_UPLOADS = 16,
    PUBLIC_LIST_PARTS = 32,
    PUBLIC_ABORT = 64,
    PUBLIC_LOCATE = 128,
    PUBLIC_ALL = 255,
};

#define PUBLIC_ACL_XATTR "setting.s3.acl" /* see doc/format/gateway.md */
/* An access key ID with this prefix finds only the key of a download link. */
#define LINK_ID_PREFIX "link/"

/* The values of LinkTerms.kind. */
enum link_kind { LINK_FILE, LINK_FOLDER, LINK_UPLOAD };
enum { LINK_FILES_MAX = 100000 }; /* that an upload link can receive */

/* Selects the download links that a reply lists, besides the public ACL of its path. */
enum outside_scope { OUTSIDE_ACL = 1, OUTSIDE_SELF, OUTSIDE_ENTRIES, OUTSIDE_TREE };

enum { PUBLIC_GRANTS_MAX = 100, PUBLIC_DOCUMENT_MAX = 20 * 1024 };

#endif
