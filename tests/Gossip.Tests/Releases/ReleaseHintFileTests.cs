using Gossip.Actors.Node.Peers;
using Gossip.Actors.Storage.Postgres;
using Gossip.Tests.Storage;

namespace Gossip.Tests.Releases;

/// <summary>
/// Checks the small files that exist only in an Akka cluster or after a crash on PostgreSQL, and so
/// are in no archive. Their names and contents are written out here as releases write them.
/// </summary>
public sealed class ReleaseHintFileTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_addresses_of_cluster_members_are_read()
    {
        File.WriteAllText(_directory.File("members"), "one:7700\ntwo:7700");

        Assert.Equal(["one:7700", "two:7700"], new KnownMembers(_directory.Path).Addresses);
    }

    [Fact]
    public void The_member_to_join_through_is_read()
    {
        File.WriteAllText(_directory.File("join-through"), "one:7700");

        Assert.Equal("one:7700", ChosenMember.Take(_directory.Path));
    }

    [Fact]
    public void The_mark_of_a_PostgreSQL_server_is_kept_only_for_that_server()
    {
        const string Server = "1798570000.123456 5 16390 741";
        var file = _directory.File("postgres.server");
        File.WriteAllText(file, Server);
        var mark = new PostgresRunMark(_directory.Path);

        mark.KeepOnlyFor(Server);
        Assert.True(File.Exists(file));
        mark.KeepOnlyFor("another server");
        Assert.False(File.Exists(file));
    }
}
