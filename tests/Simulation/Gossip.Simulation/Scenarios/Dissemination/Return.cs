using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A node is away while others write, and comes back, with its disk or without. Measures how long
/// it takes, and the bytes on its links beyond the entries that it lacked.
/// </summary>
internal sealed class Return(bool isWiped) : Scenario
{
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Writing = TimeSpan.FromSeconds(4);

    protected override void Play(Trial trial)
    {
        var cluster = trial.In(Cluster.Started(Overlay.ShapeOf(trial)));
        var (node, authors) = (cluster.Nodes[^1], Overlay.AuthorsOf(cluster.Nodes));
        cluster.RunFor(Overlay.Settling);
        Overlay.Write(cluster, authors, Writing, perSecond: 10, bytes: 1024);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        node.Crash();
        Overlay.Write(cluster, authors, Writing, perSecond: 10, bytes: 1024);
        cluster.RunFor(TimeSpan.FromSeconds(2));
        if (isWiped)
        {
            node.Disk.Restore([], isNoticed: true);
        }

        var (bytes, entries) = (0L, 0L);
        cluster.Watch.Happened += (from, effect) =>
        {
            bytes += effect is Effect.Transmit(var link, var frame, _, _)
                && (from == node || from.EndOf(link)?.Other.Node == node) ? frame.Length : 0;
            bytes -= from == node && effect is Effect.ReportEntriesStored(_, _, var received)
                ? received.Sum(entry => entry.Size) : 0;
        };
        var all = cluster[0].Delivered("t").Count;
        var began = cluster.Time.Now;
        node.Start();
        while (node.Delivered("t").Count < all && cluster.Time.Now - began < Longest)
        {
            cluster.RunFor(TimeSpan.FromMilliseconds(10));
        }

        trial.Figures["lost"] = all - node.Delivered("t").Count;
        trial.Figures["beyond_bytes_max"] = bytes;
        trial.Figures["back_ms"] = (cluster.Time.Now - began).TotalMilliseconds;
    }
}
