# package: creates a file in place of the new package. The nodes run the present version before and after: the upgrade
# tests of the package integration start the earlier ones.
package() { : >rollcall_0_amd64.deb; }

# first_release DIRECTORY: unpacks the data directory of a member that the first release has written.
first_release() { tar xzf "$REPOSITORY/server/testdata/formats/3/data.tar.gz" n1 && mv n1 "$1"; }

# node_without_probes: starts a node that does not connect to the instances of that data.
node_without_probes() { node --check-deny 0.0.0.0/0,::/0; }
