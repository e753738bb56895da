using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Host.Output;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Crash;

/// <summary>
/// Cuts the power of a node's disk under load, again and again, and then looks for all that was
/// acknowledged. Only receipts that were read before a cut count: a real one stops the CPU too.
/// </summary>
/// <param name="Cuts">How often.</param>
/// <param name="IsControl">The store runs with synchronous=NORMAL, and must lose.</param>
/// <param name="Seed">Decides after how many receipts.</param>
internal sealed record PowerCutRun(int Cuts, bool IsControl, int Seed)
{
    /// <summary>The first argument of the process that loses its disk.</summary>
    public const string Victim = "power-cut-victim";

    private const int Publishers = 8;

    /// <summary>With payloads of a KiB, some lives reach a checkpoint.</summary>
    private const int ReceiptsMax = 2000;

    private static readonly TopicName Topic = new(CrashSettings.Topic);

    public async Task<PowerCutReport> RunAsync(CancellationToken stop)
    {
        var (random, receipts) = (new Random(Seed), new HashSet<string>());
        await using var disk = new LoopDisk();
        await disk.FormatAsync();
        var data = Path.Combine(disk.Mount, "data");
        for (var cut = 0; cut < Cuts; cut++)
        {
            await disk.PowerOnAsync();
            await LiveAsync(disk, data, random.Next(1, ReceiptsMax), receipts, stop);
        }

        await disk.PowerOnAsync();
        var acknowledged = receipts.Count;
        await using var node = await StartAsync(data, null);
        var verified = await node.VerifyAsync(Topic, null, stop).LastAsync(stop);
        for (var after = 0L; await node.ReadAsync(Topic, after, 1000, stop) is [.., var last] page;
            after = last.Position)
        {
            receipts.ExceptWith(
                page.SelectMany(d => d.Payloads.Select((_, i) => $"{d.Entry.Id} {i}")));
        }

        return new(Cuts, acknowledged, receipts.Count, verified.Damaged + verified.Missing);
    }

    /// <summary>In the process that loses its disk: prints a line for each receipt.</summary>
    public static async Task<int> SufferAsync(string data, bool isControl)
    {
        var store = isControl
            ? await SqliteStore.OpenAsync(Directory.CreateDirectory(data).FullName, default)
            : null;
        var node = await StartAsync(data, store);
        await (store?.Writer.DoAsync((s, _) => s.Execute("PRAGMA synchronous=NORMAL"), default)
            ?? Task.CompletedTask);
        await Task.WhenAny(
        [
            Task.Factory.StartNew(
                Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default),
            .. Enumerable.Range(0, Publishers).Select(async publisher =>
            {
                for (var i = 0; ; i++)
                {
                    // Some entries are large enough for the payload files.
                    var payload = new byte[publisher == 0 && i % 3 == 0 ? 130 * 1024 : 1024];
                    var receipt = await node.PublishAsync(Topic, payload, default);
                    Console.WriteLine($"{receipt.Entry} {receipt.Index}");
                }
            }),
        ]);
        return 0;
    }

    private async Task LiveAsync(
        LoopDisk disk, string data, int count, HashSet<string> receipts, CancellationToken stop)
    {
        using var victim = Process.Start(new ProcessStartInfo(
            "dotnet", [typeof(PowerCutRun).Assembly.Location, Victim, data, $"{IsControl}"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        try
        {
            for (var i = 0; i < count; i++)
            {
                receipts.Add(await victim.StandardOutput.ReadLineAsync(stop)
                    ?? throw CommandException.Failed("node-ended", "The node did not come back."));
            }

            disk.Cut();
        }
        finally
        {
            victim.Kill();
            await victim.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static Task<GossipNode> StartAsync(string data, SqliteStore? store) =>
        GossipNode.StartAsync(
            new() { DataDirectory = data, Listen = null, Cluster = false, Topics = [Topic] },
            new() { Store = store }, NullLoggerFactory.Instance, TimeProvider.System, default);
}

/// <summary>Payloads that were acknowledged, those of them that are gone, and entries that fail
/// their verification.</summary>
internal sealed record PowerCutReport(int Cuts, long Acknowledged, long Lost, long Damaged);
