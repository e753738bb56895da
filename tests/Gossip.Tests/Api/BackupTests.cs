using System.IO.Compression;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage.Keys;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Library;

/// <summary>
/// A backup holds what was acknowledged before it began, and is whole or refused.
/// </summary>
[Slow]
public sealed class BackupTests : IDisposable
{
    private static readonly TopicName News = new("news");
    private readonly TestDirectory _directory = new();

    private string File => Path.Combine(_directory.Path, "backup.zip");

    private string Original => Path.Combine(_directory.Path, "original");

    private string Restored => Path.Combine(_directory.Path, "restored");

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Row("E5")]
    [Quick]
    public async Task A_backup_of_a_node_that_writes_is_restored_with_its_identity_and_a_new_log()
    {
        Did did;
        Dot saved;
        await using (var node = await StartAsync(Original))
        {
            did = node.Did;
            saved = (await PublishAsync(node, "saved")).Dot;
            using var enough = new CancellationTokenSource();
            var writing = WriteAsync(node, enough.Token);
            GossipBackup.Write(Original, File, null, default);
            await enough.CancelAsync();
            await writing;
        }

        GossipBackup.Restore(File, Restored, null, default);
        await using var copy = await StartAsync(Restored);
        var first = await copy.SubscribeAsync(News, 0, default).FirstAsync();
        var next = await PublishAsync(copy, "after");

        Assert.Equal(did, copy.Did);
        Assert.Equal(saved, first.Entry.Dot);
        Assert.NotEqual(saved.Log, next.Dot.Log);
    }

    [Fact]
    [Row("E5")]
    public async Task A_damaged_backup_is_refused_and_leaves_nothing()
    {
        await (await StartAsync(Original)).DisposeAsync();
        GossipBackup.Write(Original, File, null, default);
        var whole = await System.IO.File.ReadAllBytesAsync(File);

        byte[][] backups = [whole[..^100], WithKey(whole, "another"), WithKey(whole, null), []];
        foreach (var damaged in backups)
        {
            await System.IO.File.WriteAllBytesAsync(File, damaged);
            var refusal = Assert.Throws<GossipException>(
                () => GossipBackup.Restore(File, Restored, null, default));
            Assert.Equal("backup-damaged", refusal.Code);
            Assert.Equal(
                ["backup.zip", "original"],
                Directory.EnumerateFileSystemEntries(_directory.Path).Select(Path.GetFileName)
                    .Order());
        }
    }

    [Fact]
    public async Task Nothing_is_overwritten()
    {
        await (await StartAsync(Original)).DisposeAsync();
        GossipBackup.Write(Original, File, null, default);

        Assert.Equal("file-exists", Assert.Throws<GossipException>(
            () => GossipBackup.Write(Original, File, null, default)).Code);
        Assert.Equal("directory-not-empty", Assert.Throws<GossipException>(
            () => GossipBackup.Restore(File, Original, null, default)).Code);
        Assert.Equal("store-missing", Assert.Throws<GossipException>(
            () => GossipBackup.Write(Restored, File + "2", null, default)).Code);
    }

    [Fact]
    public async Task A_backup_states_its_format_version_and_lists_the_hash_of_that_file()
    {
        await (await StartAsync(Original)).DisposeAsync();
        GossipBackup.Write(Original, File, null, default);

        await using var archive = await ZipFile.OpenReadAsync(File);
        using var format = new StreamReader(await archive.GetEntry("FORMAT")!.OpenAsync());
        using var sums = new StreamReader(await archive.GetEntry("SHA256SUMS")!.OpenAsync());
        Assert.Equal("1\n", await format.ReadToEndAsync());
        Assert.Contains(
            "4355a46b19d348dc2f57c046f8ef63d4538ebb936000f3c9ee954a27460dd865  FORMAT\n",
            await sums.ReadToEndAsync(),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2\n", "backup-newer", "has format version 2")]
    [InlineData("0\n", "backup-damaged", "does not contain a version number")]
    [InlineData("", "backup-damaged", "does not contain a version number")]
    public void A_backup_of_an_unknown_format_is_refused_and_nothing_changes(
        string format, string code, string message)
    {
        // A newer format need not have any of today's other files.
        using (var archive = ZipFile.Open(File, ZipArchiveMode.Create))
        using (var writer = new StreamWriter(archive.CreateEntry("FORMAT").Open()))
        {
            writer.Write(format);
        }

        Directory.CreateDirectory(Restored);

        var refusal = Assert.Throws<GossipException>(
            () => GossipBackup.Restore(File, Restored, null, default));

        Assert.Equal(code, refusal.Code);
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(
            [File, Restored],
            Directory.GetFileSystemEntries(_directory.Path, "*", SearchOption.AllDirectories)
                .Order());
    }

    /// <summary>Replaces the key file in a backup, or removes it if the text is null.</summary>
    private static byte[] WithKey(byte[] whole, string? text)
    {
        using var bytes = new MemoryStream();
        bytes.Write(whole);
        using (var archive = new ZipArchive(bytes, ZipArchiveMode.Update, leaveOpen: true))
        {
            archive.GetEntry(KeyFile.Name)!.Delete();
            if (text is not null)
            {
                using var key = new StreamWriter(archive.CreateEntry(KeyFile.Name).Open());
                key.Write(text);
            }
        }

        return bytes.ToArray();
    }

    private static async Task WriteAsync(GossipNode node, CancellationToken enough)
    {
        while (!enough.IsCancellationRequested)
        {
            await PublishAsync(node, "meanwhile");
        }
    }

    private static Task<Receipt> PublishAsync(GossipNode node, string text) =>
        node.PublishAsync(News, Encoding.UTF8.GetBytes(text), default);

    private static Task<GossipNode> StartAsync(string directory) => GossipNode.StartAsync(
        new()
        {
            Network = RigDefaults.Network,
            Listen = "127.0.0.1:0",
            DataDirectory = directory,
            Topics = [News],
        },
        NullLoggerFactory.Instance, TimeProvider.System, default);
}
