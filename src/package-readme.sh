#!/bin/sh
# Prints the README of a folder without relative links. Arguments: the folder, the URL of the repository or an empty text, and the commit.
link='\1'
[ -z "$2" ] || link="[\\1]($2/blob/$3/$1\\2)"
sed -E "s|!?\[([^]]+)\]\(([^):#][^):]*)\)|$link|g" "$(dirname "$0")/../$1README.md"
