using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Checks how the lists of releases are recorded and compared.</summary>
public sealed class ReleaseListsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-lists-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_removal_is_reported_for_each_release_and_an_addition_is_not()
    {
        var lists = new ReleaseLists(_folder);
        lists.Record("1", "commands", ["a", "b"]);
        lists.Record("2", "commands", ["a", "b", "c"]);

        Assert.Empty(lists.Missing("commands", ["a", "b", "c", "d"]));
        Assert.Equal(
            ["1: b", "2: b", "2: c"],
            lists.Missing("commands", ["a", "d"]).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_list_is_sorted_and_cannot_be_recorded_again()
    {
        var lists = new ReleaseLists(_folder);
        lists.Record("1", "commands", ["b", "a", "b"]);

        Assert.Throws<IOException>(() => lists.Record("1", "commands", ["a"]));
        Assert.Equal(["a", "b"], lists.Read("1", "commands"));
    }
}
