using System.IO.Compression;
using System.Text;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;

namespace Gossip.Tests.Storage;

/// <summary>
/// Files that earlier versions wrote: each schema that was ever in use has one here, made by the
/// program of its day, and it never changes.
/// </summary>
public sealed class SqliteUpgradeTests : SqliteTestBase
{
    private static readonly TopicName Golden = new("golden");

    [Theory]
    [InlineData("schema-6.db.gz")]
    [InlineData("schema-7.db.gz")]
    public async Task What_an_earlier_version_wrote_is_all_there(string file)
    {
        Unpack(file);
        Edit($"INSERT INTO {(file == "schema-6.db.gz" ? "readers" : "former_actors")}"
            + "(topic, kind, name, position, taken_back, skipped, snapshot) "
            + "SELECT number, 2, 'sum', 1, 0, '', x'01' FROM topics");

        await using var store = await SqliteStore.OpenAsync(Directory, Go);

        var topic = Assert.Single(await store.TopicsAsync(Go));
        Assert.Equal(Golden, topic.Name);
        var entries = await store.ReadDeliveredAsync(topic.Id, 0, 10, 1 << 20, Go);
        Assert.Equal([1L, 2L], entries.Select(e => e.Position));
        Assert.Equal(
            ["one", "two", "three", "first line\nsecond line\n"],
            entries.SelectMany(e => e.Payloads).Select(p => Encoding.UTF8.GetString(p.Data.Span)));
        using var keys = P256Signer.Generate();
        Assert.All(entries.Select(e => e.Entry.SignedHeader), header => Assert.True(
            keys.Verify(header.Header.Log.Author, header.Id, header.Signature.Span)));
        var reader = Assert.Single(await store.ReadersAsync(topic.Id, Go));
        Assert.Equal(("reader", 1L), (reader.Name, reader.Position));
        Assert.Equal("sum", (await store.HistoryAsync(topic.Id, Go)).FormerActors);
        Assert.Equal(
            entries[0].Entry.Dot,
            Assert.Single(await store.Order.FirstSinceAsync(
                topic.Id, entries[0].Entry.Header.Time, Go)));
        var storedPublish = await store.FindKeyAsync(topic.Id, new("k1"), Go);
        Assert.Equal((entries[0].Entry.Id, 3), (storedPublish?.Entry, storedPublish?.Count));
    }

    /// <summary>A crash leaves some beginning of the write-ahead log, torn anywhere.</summary>
    [Fact]
    [Slow]
    public async Task A_crash_at_any_point_of_a_migration_leaves_the_old_schema_or_a_new_one()
    {
        Unpack("schema-6.db.gz");
        byte[] log;
        using (var session = SqliteSession.OpenWriter(DbFile))
        {
            SqliteSchema.Migrate(session, DbFile, SqliteSchema.Migrations);
            log = await File.ReadAllBytesAsync(DbFile + "-wal", Go);
        }

        var versions = new SortedSet<int>();
        for (var length = log.Length; length > 0; length -= 3000)
        {
            Unpack("schema-6.db.gz");
            await File.WriteAllBytesAsync(DbFile + "-wal", log[..length], Go);
            using (var session = SqliteSession.OpenReader(DbFile))
            {
                versions.Add(SqliteSchema.VersionOf(session, DbFile, int.MaxValue));
            }

            await using var store = await SqliteStore.OpenAsync(Directory, Go);
            Assert.Single(await store.ReadersAsync(TopicId.OfPublic(Golden), Go));
            Assert.Equal(new(2, 0, null), GossipStoreFile.Verify(Directory, null, Go));
        }

        Assert.Equal(Enumerable.Sequence(6, SqliteSchema.Migrations.Count, 1), versions);
    }

    private void Unpack(string file)
    {
        using var packed = File.OpenRead(
            Path.Combine(SourceTree.Root, "tests/Gossip.Tests/Storage", file));
        using var unpacked = new GZipStream(packed, CompressionMode.Decompress);
        using var database = File.Create(DbFile);
        unpacked.CopyTo(database);
    }
}
