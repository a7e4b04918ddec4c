#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Texts that brokers store in the metadata never change"
. "${srcdir:-.}/t/lib/cluster.sh"

list=$srcdir/t/data/stored-texts

# check_texts ROOT LIST: fails, and explains why, if a source file below ROOT lacks a literal of LIST.
check_texts () {
    perl - "$@" <<'EOF'
use strict;
my ($root, $list) = @ARGV;
my $string = qr/"(?:\\.|[^"\\\n])*"/;
my (%literals, $missing);

# Returns how often each literal occurs in a file, outside comments.
sub count_literals {
    open my $file, "<", "$root/$_[0]" or return {};
    my ($source, %count) = do { local $/; <$file> };
    while ($source =~ m{/\*.*?\*/|//[^\n]*|'(?:\\.|[^'\\])*'|($string(?:\s*(?:PRI\w+|$string))*)}gs) {
        my $pieces = $1 // next;
        $count{join "", map { s/^"|"$//gr } $pieces =~ /$string|PRI\w+/g}++;
    }
    return \%count;
}

open my $lines, "<", $list or die "$list: $!\n";
while (<$lines>) {
    next if /^#/;
    my ($file, $text) = /^(\S+) "(.*)"$/ or die "$list:$.: malformed line\n";
    $literals{$file} //= count_literals ($file);
    next if $literals{$file}{$text}-- > 0;
    print "$file no longer contains \"$text\"\n";
    $missing = 1;
}
die "$list lists no texts\n" unless %literals;
exit 0 unless $missing;
print <<END;
Brokers store these texts in the metadata, and the state hash covers them. A broker that words
one differently from an older release is reported as corrupt during an upgrade or a restore.
Restore the old text. To change what users see, edit broker/namespace/db/reword_rows.c instead.
If the code only moved to another file, change the file name in t/data/stored-texts.
END
exit 1;
EOF
}

test_expect_success 'the source contains every stored text unchanged' '
    check_texts "$srcdir" "$list" >&2
'

test_expect_success 'a changed text is reported, even if a comment or a second occurrence still has it' '
    mkdir -p tree/broker/namespace/ops && grep "^broker/namespace/ops/names.c " "$list" >names &&
    cp "$srcdir/broker/namespace/ops/names.c" tree/broker/namespace/ops/ && check_texts tree names &&
    perl -0777 -pi -e "s{\"the root cannot be removed\"}{\"cannot remove the root\" /* \$& */}" tree/broker/namespace/ops/names.c &&
    test_expect_code 1 check_texts tree names >out && cat out && test "$(grep -c "no longer contains" out)" -eq 1 &&
    grep "^broker/namespace/ops/names.c no longer contains \"the root cannot be removed\"$" out && grep reword_rows.c out
'

test_done
