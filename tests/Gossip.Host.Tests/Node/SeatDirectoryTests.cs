using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Host.Configuration;
using Gossip.Host.Node;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary>Checks the data directory of a node that has a shared database.</summary>
[Row("G50")]
public sealed class SeatDirectoryTests : IDisposable
{
    private const string Database = "Host=db";

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-seat-").FullName;
    private readonly Dictionary<string, string> _variables =
        new() { ["GOSSIP_SHARED_DATABASE"] = Database };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_default_directory_that_cannot_be_written_is_not_needed()
    {
        BlockWriting();
        Assert.Null(ChooseDirectory());
    }

    [Fact]
    public void A_default_directory_that_can_be_written_is_used() =>
        Assert.Equal(_folder, ChooseDirectory());

    [Fact]
    public void A_directory_that_another_node_has_locked_is_left_for_the_start_to_refuse()
    {
        using var other = DataDirectory.Open(_folder);
        Assert.Equal(_folder, ChooseDirectory());
    }

    [Fact]
    public void A_directory_with_a_store_is_left_for_the_start_to_refuse()
    {
        BlockWriting();
        File.WriteAllText(Path.Combine(_folder, SqliteStore.FileName), "");
        Assert.Equal(_folder, ChooseDirectory());
    }

    [Fact]
    public void A_directory_that_the_user_has_set_is_required()
    {
        BlockWriting();
        _variables["GOSSIP_DATA_DIRECTORY"] = _folder;
        Assert.Equal(_folder, ChooseDirectory());
    }

    [Fact]
    public void A_node_without_a_shared_database_requires_its_default_directory()
    {
        BlockWriting();
        _variables.Clear();
        Assert.Equal(_folder, ChooseDirectory());
    }

    [Theory]
    [InlineData(Database, null, "in the shared database")]
    [InlineData(Database, "data", "in the shared database")]
    [InlineData(null, null, "in memory (lost when the node stops)")]
    public void The_start_says_where_the_data_is(string? database, string? directory, string text)
    {
        var options = new GossipOptions { SharedDatabase = database, DataDirectory = directory };
        Assert.Equal(text, NodeProcess.DescribeData(options));
    }

    /// <summary>Permissions do not stop root, but a folder in place of the lock file does.
    /// </summary>
    private void BlockWriting() =>
        Directory.CreateDirectory(Path.Combine(_folder, DataDirectory.LockFile));

    private string? ChooseDirectory()
    {
        var role = NodeRole.Seed with { Options = new() { DataDirectory = _folder } };
        var configuration = ConfigurationLayers.Read(role, null, _variables, []).Checked();
        return SeatDirectory.DropIfUnusable(configuration).DataDirectory;
    }
}
