using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;

namespace Gossip.Crash;

/// <summary>
/// The process of an <see cref="EarlyPushRun"/> that loses its disk. It tells which entries its
/// store lacks, starts its node, and then obeys the commands on its standard input.
/// </summary>
internal static class EarlyPushVictim
{
    /// <summary>The first argument of the process.</summary>
    public const string Verb = "early-push-victim";

    /// <summary>Prints the node's state.</summary>
    public const string Describe = "describe";

    /// <summary>Adds a caller that publishes without end, and prints each receipt.</summary>
    public const string Publish = "publish";

    /// <summary>Lets no further commit finish, like a disk that takes very long.</summary>
    public const string Stall = "stall";

    /// <summary>Is printed behind a receipt once the node has logged event 1110.</summary>
    public const string Warned = "warned";

    private const string RollbackWarning = "A peer holds messages of this node";

    public static async Task<int> RunAsync(string data, string peer)
    {
        var store = await SqliteStore.OpenAsync(Directory.CreateDirectory(data).FullName, default);
        await ReportMissingAsync(store);
        var log = new LoggedWarnings();
        var node = await GossipNode.StartAsync(
            EarlyPushRun.OptionsFor(data) with { Bootstrap = [peer] }, new() { Store = store },
            log, TimeProvider.System, default);

        // This publish races with the return of the entry that only the peer has.
        await PublishAsync(node, log);
        while (Console.ReadLine() is { } command)
        {
            switch (command)
            {
                case Describe:
                    Console.WriteLine(await EarlyPushRun.DescribeAsync(node));
                    break;
                case Publish:
                    _ = Task.Run(() => KeepPublishingAsync(node, log));
                    break;
                case Stall:
                    await store.Writer.WriteBesideTailAsync((_, _) => Console.ReadLine(), default);
                    break;
            }
        }

        return 0;
    }

    /// <summary>Runs before the node starts, so that nothing can have come from the peer.</summary>
    private static async Task ReportMissingAsync(SqliteStore store)
    {
        Console.WriteLine();
        var missing = new List<string>();
        foreach (var text in Console.ReadLine()!.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!EntryId.TryParse(text, out var id) || await store.FindAsync(id, default) is null)
            {
                missing.Add(text);
            }
        }

        Console.WriteLine(string.Join(' ', missing));
    }

    private static async Task KeepPublishingAsync(GossipNode node, LoggedWarnings log)
    {
        try
        {
            while (true)
            {
                await PublishAsync(node, log);
            }
        }
        catch (GossipException e)
        {
            await Console.Error.WriteLineAsync(e.Message);
            Environment.Exit(1);
        }
    }

    private static async Task PublishAsync(GossipNode node, LoggedWarnings log)
    {
        var options = new PublishOptions { Acks = Acks.Peers(1) };
        var receipts = await node.PublishAsync(
            EarlyPushRun.Topic, [new Payload(new byte[1024])], options);
        var warning = log.With(RollbackWarning).Length > 0 ? Warned : "";
        Console.WriteLine($"{receipts[0].Entry} {warning}");
    }
}
