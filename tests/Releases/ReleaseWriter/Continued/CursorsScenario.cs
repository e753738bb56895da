using System.Diagnostics;
using Gossip.Actors;
using static Gossip.Tests.Releases.ReleaseCursors;

namespace Gossip.Tests.Releases;

/// <summary>
/// Rolls a node back, and keeps cursors of both branches of its log. A node continues a log only
/// if a member confirms it, so that member is rolled back too.
/// </summary>
internal sealed class CursorsScenario(string folder)
{
    private string Scratch => Path.Combine(folder, "scratch");

    private string Member => Path.Combine(Scratch, "member");

    private string LostSlot => Path.Combine(Scratch, "slot");

    private (string Data, string Image)[] Disks =>
        [(DataIn(folder), Path.Combine(Scratch, "1")), (Member, Path.Combine(Scratch, "2"))];

    /// <summary>Kills the process, because a node recognizes the image of a closed store.
    /// </summary>
    public Task WriteLostBranchAndDieAsync()
    {
        Directory.CreateDirectory(Scratch);
        return RunAsync(hoursAgo: 2, async node =>
        {
            await PublishAsync(node, "before 1", "before 2");
            await Task.WhenAll(Disks.Select(disk => CopyStoreAsync(disk.Data, disk.Image)));
            await File.WriteAllTextAsync(LostSlot, await PublishAsync(node, "lost 1", "lost 2"));
            Process.GetCurrentProcess().Kill();
        });
    }

    public async Task WriteNewBranchAsync()
    {
        await Task.WhenAll(Disks.Select(disk => CopyStoreAsync(disk.Image, disk.Data)));
        await RunAsync(hoursAgo: 1, async node =>
        {
            var slot = await PublishAsync(node, "new 1", "new 2", "new 3");
            if (slot != await File.ReadAllTextAsync(LostSlot))
            {
                throw new InvalidOperationException("The node has not used its slots again.");
            }
        });
        Directory.Delete(Scratch, recursive: true);
    }

    /// <summary>
    /// Overwrites the store in place and leaves its epoch file alone, as a disk snapshot appears
    /// to. It uses another process, because closing a file would release SQLite's locks.
    /// </summary>
    private static async Task CopyStoreAsync(string from, string to)
    {
        Directory.CreateDirectory(to);
        using var copy = Process.Start("cp", [.. Directory.GetFiles(from, "gossip.db*"), to]);
        await copy.WaitForExitAsync();
        if (copy.ExitCode != 0)
        {
            throw new IOException($"{from} could not be copied.");
        }
    }

    private static Task SynchronizeAsync(GossipNode node) => ReleaseHub.UntilAsync(
        "the nodes are equal", async () => await node.SyncAsync(null) is [{ IsEqual: true }]);

    private async Task RunAsync(int hoursAgo, Func<GossipNode, Task> work)
    {
        var clock = new ReleaseClock(TimeSpan.FromHours(-hoursAgo));
        await using var member = await ReleaseNode.StartAsync(
            OptionsFor(Member) with { Listen = HubScenario.Listen }, clock);
        await using var author = await ReleaseNode.StartAsync(
            OptionsFor(DataIn(folder)) with { Bootstrap = [member.Node.Address!] }, clock);
        await SynchronizeAsync(author.Node);
        await work(author.Node);
    }

    /// <summary>Stores the cursors of the new messages, and returns the slot of the first.
    /// </summary>
    private async Task<string> PublishAsync(GossipNode node, params string[] texts)
    {
        // A publish that waits for a peer is pushed early, and its log is then never continued.
        foreach (var text in texts)
        {
            await node.PublishAsync(Topic, text);
        }

        await SynchronizeAsync(node);
        var read = (await ReleaseHub.ReadUntilAsync(node, Topic, texts[^1]))[^texts.Length..];
        await File.AppendAllLinesAsync(
            FileIn(folder), read.Select(message => $"{message.Value}\t{message.Cursor}"));
        return read[0].Slot;
    }

    private GossipOptions OptionsFor(string directory) => ReleaseNode.Options(directory) with
    {
        Topics = [new(Topic)],
        MemberSecretFile = Path.Combine(Scratch, "member.secret"),
    };
}
