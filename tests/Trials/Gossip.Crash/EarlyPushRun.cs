using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;
using Gossip.Host.Output;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Crash;

/// <summary>
/// Cuts the power of a node that pushes entries while their commits run. Its peer stays up in this
/// process. Every other cut follows a stalled commit, which leaves an entry that only the peer has.
/// </summary>
/// <param name="cuts">How often.</param>
/// <param name="seed">Decides how many callers publish, and when the power is cut.</param>
internal sealed class EarlyPushRun(int cuts, int seed)
{
    public static readonly TopicName Topic = new(CrashSettings.Topic);

    private const int PublishersMax = 4;
    private const int ReceiptsMin = 20;
    private const int ReceiptsMax = 200;
    private const int PauseMicrosecondsMax = 3000;

    private static readonly TimeSpan StallTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ConvergenceTime = TimeSpan.FromSeconds(60);

    private readonly Random _random = new(seed);
    private readonly HashSet<string> _acknowledged = [];
    private readonly HashSet<string> _lost = [];
    private readonly HashSet<int> _warnedLives = [];
    private readonly List<int> _cutsWithPeerAhead = [];
    private int _life;

    public static GossipOptions OptionsFor(string data) =>
        new() { DataDirectory = data, Listen = "127.0.0.1:0", Cluster = false, Topics = [Topic] };

    /// <summary>Returns a line that is equal on nodes that have converged.</summary>
    public static async Task<string> DescribeAsync(GossipNode node)
    {
        var topic = (await node.TopicsAsync()).Single(topic => topic.Name == Topic);
        return $"{topic.Root} delivered={topic.Delivered} faults={await CountFaultsAsync(node)}";
    }

    public async Task<EarlyPushReport> RunAsync(CancellationToken stop)
    {
        var peerData = Directory.CreateTempSubdirectory("gossip-peer-");
        try
        {
            await using var disk = new LoopDisk();
            await disk.FormatAsync();
            await using var peer = await GossipNode.StartAsync(
                OptionsFor(peerData.FullName), NullLoggerFactory.Instance, TimeProvider.System,
                stop);
            for (_life = 0; _life <= cuts; _life++)
            {
                await disk.PowerOnAsync();
                await LiveAsync(disk, peer, stop);
            }

            return new(
                cuts, _acknowledged.Count, _lost.Count, _cutsWithPeerAhead.Count,
                _cutsWithPeerAhead.Count(cut => !IsStalled(cut)), await CountFaultsAsync(peer),
                _warnedLives.Count);
        }
        finally
        {
            peerData.Delete(recursive: true);
        }
    }

    private static bool IsStalled(int cut) => cut % 2 == 0;

    private static async Task<int> CountFaultsAsync(GossipNode node) =>
        (await node.ClosedLogsAsync()).Length
        + node.Status().Problems.Count(found => found.Code == NodeProblemCodes.MessagesWithdrawn);

    private static async Task<string> ReadAsync(Process victim, CancellationToken stop) =>
        await victim.StandardOutput.ReadLineAsync(stop)
        ?? throw CommandException.Failed("node-ended", "The node ended before the cut.");

    private static async Task ConvergeAsync(Process victim, GossipNode peer, CancellationToken stop)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            await victim.StandardInput.WriteLineAsync(EarlyPushVictim.Describe);
            var (ofVictim, ofPeer) = (await ReadAsync(victim, stop), await DescribeAsync(peer));
            if (ofVictim == ofPeer)
            {
                return;
            }

            if (Stopwatch.GetElapsedTime(began) > ConvergenceTime)
            {
                throw CommandException.Failed(
                    "not-converged", $"The node has {ofVictim}, and its peer has {ofPeer}.");
            }

            await Task.Delay(PollInterval, TimeProvider.System, stop);
        }
    }

    private async Task LiveAsync(LoopDisk disk, GossipNode peer, CancellationToken stop)
    {
        var (program, data) = (GetType().Assembly.Location, Path.Combine(disk.Mount, "data"));
        using var victim = Process.Start(
            new ProcessStartInfo("dotnet", [program, EarlyPushVictim.Verb, data, peer.Address!])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            })!;
        try
        {
            await CheckDiskAsync(victim, peer, stop);
            Record(await ReadAsync(victim, stop));
            await ConvergeAsync(victim, peer, stop);
            await LoadAsync(victim, stop);
            if (_life < cuts)
            {
                await CutAsync(victim, disk, stop);
            }
        }
        finally
        {
            victim.Kill();
            await victim.WaitForExitAsync(CancellationToken.None);
        }
    }

    /// <summary>Looks in the victim's store for all that was acknowledged or pushed.</summary>
    private async Task CheckDiskAsync(Process victim, GossipNode peer, CancellationToken stop)
    {
        await ReadAsync(victim, stop);
        var wanted = new HashSet<string>(_acknowledged);
        for (var after = 0L; await peer.ReadAsync(Topic, after, 1000, stop) is [.., var last] page;
            after = last.Position)
        {
            wanted.UnionWith(page.Select(delivered => $"{delivered.Entry.Id}"));
        }

        await victim.StandardInput.WriteLineAsync(string.Join(' ', wanted));
        var answer = await ReadAsync(victim, stop);
        var missing = answer.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        _lost.UnionWith(missing.Where(_acknowledged.Contains));
        if (missing.Length > 0)
        {
            _cutsWithPeerAhead.Add(_life - 1);
        }
    }

    private async Task LoadAsync(Process victim, CancellationToken stop)
    {
        for (var callers = _random.Next(1, PublishersMax + 1); callers > 0; callers--)
        {
            await victim.StandardInput.WriteLineAsync(EarlyPushVictim.Publish);
        }

        for (var receipts = _random.Next(ReceiptsMin, ReceiptsMax); receipts > 0; receipts--)
        {
            Record(await ReadAsync(victim, stop));
        }
    }

    private async Task CutAsync(Process victim, LoopDisk disk, CancellationToken stop)
    {
        if (IsStalled(_life))
        {
            await victim.StandardInput.WriteLineAsync(EarlyPushVictim.Stall);
            await Task.Delay(StallTime, TimeProvider.System, stop);
        }

        // Without a pause, each cut would meet the same phase of a commit. Timers are too coarse.
        var pause = TimeSpan.FromMicroseconds(_random.Next(PauseMicrosecondsMax));
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < pause;)
        {
            Thread.Yield();
        }

        // The process stops first, so nothing is pushed after the cut, and every receipt counts.
        victim.Kill();
        disk.Cut();
        while (await victim.StandardOutput.ReadLineAsync(stop) is { } receipt)
        {
            Record(receipt);
        }
    }

    private void Record(string receipt)
    {
        var fields = receipt.Split(' ');
        _acknowledged.Add(fields[0]);
        if (fields is [_, EarlyPushVictim.Warned])
        {
            _warnedLives.Add(_life);
        }
    }
}

/// <summary>The result of a run. Nodes that do not converge end the run with an error.</summary>
/// <param name="Cuts">How often the power was cut.</param>
/// <param name="Acknowledged">Entries for which a caller got a receipt.</param>
/// <param name="Lost">Those of them that the node's own disk lacked after a cut.</param>
/// <param name="PeerAhead">Cuts that left an entry that only the peer had.</param>
/// <param name="PeerAheadWithoutStall">Those of them that came at a random moment.</param>
/// <param name="ClosedOrWithdrawn">Closed logs, and reports of withdrawn messages.</param>
/// <param name="RollbackWarnings">Starts after which the node logged event 1110.</param>
internal sealed record EarlyPushReport(
    int Cuts, int Acknowledged, int Lost, int PeerAhead, int PeerAheadWithoutStall,
    int ClosedOrWithdrawn, int RollbackWarnings)
{
    public bool IsFaultless => this is { Lost: 0, ClosedOrWithdrawn: 0, RollbackWarnings: 0 };
}
