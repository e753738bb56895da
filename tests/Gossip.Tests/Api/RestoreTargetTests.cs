using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>A backup changes nothing, and a restore is complete or keeps a node from starting.
/// </summary>
[Row("E5")]
[Slow]
public sealed class RestoreTargetTests : IAsyncLifetime
{
    private const string MayMount =
        "d=$(mktemp -d); trap 'rmdir $d' EXIT; mount -t tmpfs none $d; umount $d";

    private readonly Cluster _cluster = new(new MemoryNetwork());

    private string Backup => _cluster.DirectoryOf("backup.zip");

    private string Target => _cluster.DirectoryOf("target");

    public async Task InitializeAsync()
    {
        await Cluster.PublishAsync(await _cluster.StartAsync("original", null), "saved");
        GossipBackup.Write(_cluster.DirectoryOf("original"), Backup, null, default);
    }

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    /// <summary>A copy of a running node's files is what a killed node leaves.</summary>
    [Fact]
    public async Task A_backup_of_a_killed_node_leaves_its_store_and_write_ahead_log_unchanged()
    {
        var killed = _cluster.DirectoryOf("killed");
        string[] files = [Path.Combine(killed, "gossip.db"), Path.Combine(killed, "gossip.db-wal")];
        CopyFiles(_cluster.DirectoryOf("original"), killed);
        var before = Array.ConvertAll(files, File.ReadAllBytes);
        File.Delete(Backup);

        GossipBackup.Write(killed, Backup, null, default);

        Assert.Equal(before, Array.ConvertAll(files, File.ReadAllBytes));
        await RestoreAndReadAsync();
    }

    [ShellFact(MayMount)]
    public async Task A_backup_is_restored_into_an_empty_volume()
    {
        await RunAsync("mount", "-t", "tmpfs", "none", Directory.CreateDirectory(Target).FullName);
        try
        {
            Directory.CreateDirectory(Path.Combine(Target, "lost+found"));
            await RestoreAndReadAsync();
        }
        finally
        {
            await RunAsync("umount", "--lazy", Target);
        }
    }

    [Fact]
    public async Task No_node_starts_after_an_interrupted_restore_until_it_is_repeated()
    {
        var interrupted = _cluster.DirectoryOf("interrupted");
        GossipBackup.Restore(
            Backup, interrupted, new Observer(() => CopyFiles(interrupted, Target)), default);

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => _cluster.StartAsync("target", null));

        Assert.Contains("restore", refusal.Message, StringComparison.Ordinal);
        await RestoreAndReadAsync();
    }

    [Fact]
    public void A_canceled_restore_leaves_an_existing_directory_empty()
    {
        Directory.CreateDirectory(Target);

        Assert.Throws<OperationCanceledException>(
            () => GossipBackup.Restore(Backup, Target, null, new(canceled: true)));

        Assert.Empty(Directory.GetFileSystemEntries(Target));
    }

    [ShellFact("true")]
    public void A_restore_does_not_follow_a_link_with_the_name_of_its_folder()
    {
        var other = CreateOtherFile("other", "gossip.db");
        Directory.CreateSymbolicLink(
            InTarget(DataDirectory.RestoreFolder), Path.GetDirectoryName(other)!);

        AssertRestoreIsRefused();

        Assert.Equal("other", File.ReadAllText(other));
    }

    [ShellFact("true")]
    public void A_restore_does_not_follow_a_link_with_the_name_of_the_lock_file()
    {
        var missing = _cluster.DirectoryOf("missing");
        File.CreateSymbolicLink(InTarget(DataDirectory.LockFile), missing);

        AssertRestoreIsRefused();

        Assert.False(File.Exists(missing));
    }

    [Fact]
    public void A_restore_does_not_delete_other_files_in_its_folder()
    {
        var other = CreateOtherFile(Path.Combine("target", DataDirectory.RestoreFolder), "notes");

        AssertRestoreIsRefused();

        Assert.Equal("other", File.ReadAllText(other));
    }

    [ShellFact("true")]
    public async Task A_backup_does_not_write_through_links_with_the_names_of_its_temporary_files()
    {
        var other = CreateOtherFile("other", "notes");
        File.Delete(Backup);
        File.CreateSymbolicLink(Backup + ".new", other);
        File.CreateSymbolicLink(Backup + ".copy", other);

        GossipBackup.Write(_cluster.DirectoryOf("original"), Backup, null, default);

        Assert.Equal("other", await File.ReadAllTextAsync(other));
        await RestoreAndReadAsync();
    }

    /// <summary>Leaves out what only a running process has: its lock and shared memory.</summary>
    private static void CopyFiles(string from, string to)
    {
        PrivateFile.CreateFolder(to);
        foreach (var folder in Directory.GetDirectories(from))
        {
            CopyFiles(folder, Path.Combine(to, Path.GetFileName(folder)));
        }

        foreach (var name in Directory.GetFiles(from).Select(Path.GetFileName)
            .Except([DataDirectory.LockFile, "gossip.db-shm"]))
        {
            File.Copy(Path.Combine(from, name!), Path.Combine(to, name!), overwrite: true);
        }
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
    }

    private string InTarget(string name) =>
        Path.Combine(Directory.CreateDirectory(Target).FullName, name);

    private string CreateOtherFile(string folder, string name)
    {
        var file = Path.Combine(
            Directory.CreateDirectory(_cluster.DirectoryOf(folder)).FullName, name);
        File.WriteAllText(file, "other");
        return file;
    }

    private void AssertRestoreIsRefused()
    {
        var refusal = Assert.Throws<GossipException>(
            () => GossipBackup.Restore(Backup, Target, null, default));
        Assert.Equal("directory-not-empty", refusal.Code);
    }

    private async Task RestoreAndReadAsync()
    {
        GossipBackup.Restore(Backup, Target, null, default);
        var node = await _cluster.StartAsync("target", null);
        Assert.Equal(["saved"], await Cluster.ReadAllAsync(node));
        await _cluster.StopAsync(node);
    }

    private sealed class Observer(Action observe) : IProgress<string>
    {
        public void Report(string value) => observe();
    }
}
