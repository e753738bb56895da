using System.Security.Cryptography;
using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Keys;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Storage;

/// <summary>Nothing is acknowledged after a file was removed or replaced under a node.</summary>
[Row("E2")]
public sealed class RemovedFileTests : SqliteTestBase
{
    [UnixTheory]
    [InlineData("gossip.db", false)]
    [InlineData("gossip.db", true)]
    [InlineData("gossip.db-wal", false)]
    [InlineData("gossip.db-shm", false)]
    [InlineData("gossip.epoch", false)]
    [InlineData("gossip.db-payloads/1-0", false)]
    [InlineData("gossip.db-payloads/1-0", true)]
    [InlineData("gossip.db-payloads/epoch", false)]
    public async Task Writes_are_refused_until_the_original_file_is_back(
        string name, bool isReplaced)
    {
        Log.PayloadBytes = 200_000;
        await using var store = await OpenAsync();
        await store.CommitAsync(Log.Append(1, 1, 1), 1, Go);
        var (file, away) = (InDirectory(name), InDirectory("away"));
        File.Move(file, away);
        if (isReplaced)
        {
            File.Copy(away, file);
        }

        Func<Task>[] writes =
        [
            () => store.CommitAsync(Log.Append(2, 2, 2), 1, Go),
            () => store.WriteReaderAsync(Log.Topic, new("reader", 1), Go),
            () => store.TryWriteAsync(Go),
        ];
        foreach (var write in writes)
        {
            var refusal = await Assert.ThrowsAsync<StoreException>(write);
            Assert.StartsWith(
                $"'{file}' was {(isReplaced ? "replaced" : "removed")}", refusal.Message,
                StringComparison.Ordinal);
        }

        File.Move(away, file, overwrite: true);
        await store.CommitAsync(Log.Append(2, 2, 2), 1, Go);
        Assert.Null(store.Fault);
    }

    [UnixFact]
    public async Task A_commit_during_which_its_file_is_removed_is_not_acknowledged()
    {
        await using var store = await OpenAsync();
        store.Writer.Committing = commit =>
        {
            File.Delete(DbFile + "-wal");
            commit();
        };

        var failure = await Assert.ThrowsAsync<StoreException>(
            () => store.CommitAsync(Log.Append(1, 1, 1), 1, Go));

        Assert.True(failure.OutcomeUnknown);
    }

    [UnixFact]
    public async Task An_older_copy_written_over_the_open_database_is_noticed()
    {
        await FillAsync(1);
        var older = await File.ReadAllBytesAsync(DbFile);
        await using var store = await OpenAsync();
        await store.CommitAsync(Log.Append(2, 100, 2), 1, Go);
        await ExecuteAsync(store, "PRAGMA wal_checkpoint(TRUNCATE)");
        await store.TryWriteAsync(Go);

        await File.WriteAllBytesAsync(DbFile, older);

        var refusal = await Assert.ThrowsAsync<StoreException>(() => store.TryWriteAsync(Go));
        Assert.Contains("was replaced", refusal.Message, StringComparison.Ordinal);
    }

    [UnixFact]
    public async Task A_database_may_shrink_after_a_crash_that_followed_its_compaction()
    {
        await FillAsync(1);
        Edit("CREATE TABLE filler AS SELECT zeroblob(1000000); DROP TABLE filler");
        await using var killed = await OpenAsync();
        await killed.CompactAsync(Go);
        await using var store = await OpenAsync();
        var length = new FileInfo(DbFile).Length;

        await ExecuteAsync(store, "PRAGMA wal_checkpoint(TRUNCATE)");
        await store.CommitAsync(Log.Append(2, 2, 1L << 50), 1, Go);

        Assert.InRange(new FileInfo(DbFile).Length, 1, length - 1);
        Assert.Null(store.Fault);
    }

    [UnixFact]
    public async Task A_node_needs_its_key_its_lock_and_the_files_of_its_actors()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("a", null);
        var actor = await EventWriter.AttachAsync(cluster, node);
        Assert.Equal("stored", await EventWriter.WriteAsync(actor));

        foreach (var name in new[] { KeyFile.Name, "node.lock", "actors.db-wal", "actors.db" })
        {
            var file = Path.Combine(cluster.DirectoryOf("a"), name);
            File.Move(file, InDirectory("away"));
            Assert.StartsWith(
                $"'{file}' was removed", Assert.Single(await node.CheckAsync(Go)),
                StringComparison.Ordinal);
            File.Move(InDirectory("away"), file);
        }

        // The file may be replaced by one with the same key, but not by one with another.
        var key = Path.Combine(cluster.DirectoryOf("a"), KeyFile.Name);
        var pem = await File.ReadAllTextAsync(key);
        KeyFile.LoadOrCreate(Directory).Dispose();
        File.Move(InDirectory(KeyFile.Name), key, overwrite: true);
        Assert.Matches("node.key' was replaced", Assert.Single(await node.CheckAsync(Go)));
        PrivateFile.Write(key, pem, replaces: true);
        Assert.Empty(await node.CheckAsync(Go));
        PrivateFile.Write(key, Encrypt(pem), replaces: true);
        Assert.Empty(await node.CheckAsync(Go));

        File.Delete(Path.Combine(cluster.DirectoryOf("a"), "actors.db"));
        Assert.Matches("was removed", await EventWriter.WriteAsync(actor));
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => Cluster.PublishAsync(node, "refused"));
        Assert.Equal("store-io", refusal.Code);
        await cluster.StopAsync(node);
        Assert.Contains("actors.db", node.FileFault, StringComparison.Ordinal);
    }

    /// <summary>Like <c>gossip key encrypt</c>, without its slow key derivation.</summary>
    private static string Encrypt(string pem)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(pem);
        return key.ExportEncryptedPkcs8PrivateKeyPem(
            "a passphrase", new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1));
    }
}
