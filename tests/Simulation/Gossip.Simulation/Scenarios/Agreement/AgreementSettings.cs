using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Simulation.Scripts;

namespace Gossip.Simulation.Scenarios;

/// <summary>The first lines of a script of <see cref="Agreement"/>: what never changes.</summary>
internal sealed record AgreementSettings(int Nodes, int Seed)
{
    public const string FirstLine = $"scenario {Agreement.Name}";

    /// <summary>Short, so that one partition can outlast a checkpoint and its release.</summary>
    public static readonly TimeSpan EntitySettle = TimeSpan.FromMilliseconds(400);

    /// <summary>With the real 1,024, retention would need thousands of entries in a seed.</summary>
    public int SegmentSlots { get; init; } = 4;

    public bool Push { get; init; } = true;

    /// <inheritdoc cref="Setting.HasMinimalClocks"/>
    public bool HasMinimalClocks { get; init; }

    /// <summary>The node that protects the topic from retention, if there is one.</summary>
    public int? Archive { get; init; }

    public IEnumerable<string> Lines =>
    [
        FirstLine, $"nodes {Nodes}", $"seed {Seed}", $"segments {SegmentSlots}",
        .. Push ? [] : new[] { "push off" },
        .. HasMinimalClocks ? new[] { "clocks minimal" } : [],
        .. Archive is null ? [] : new[] { $"archive {Archive}" },
    ];

    public static AgreementSettings Read(IEnumerable<string> lines, out List<string> operations)
    {
        var settings = new AgreementSettings(Nodes: 5, Seed: 1);
        operations = [];
        foreach (var line in lines.Where(line => line != FirstLine))
        {
            var words = new Words(line);
            switch (words.Next())
            {
                case "nodes":
                    settings = settings with { Nodes = words.Number() };
                    break;
                case "seed":
                    settings = settings with { Seed = words.Number() };
                    break;
                case "segments":
                    settings = settings with { SegmentSlots = words.Number() };
                    break;
                case "push":
                    settings = settings with { Push = !words.Take("off") };
                    break;
                case "clocks":
                    settings = settings with { HasMinimalClocks = words.Take("minimal") };
                    break;
                case "archive":
                    settings = settings with { Archive = words.Number() };
                    break;
                default:
                    operations.Add(line);
                    break;
            }
        }

        return settings;
    }

    public GossipOptions Tune(GossipOptions options, int node, TopicRef topic) => options with
    {
        Push = Push,
        Times = options.Times with { RedialMax = TimeSpan.FromMilliseconds(500) },
        Retention = new()
        {
            SweepInterval = TimeSpan.FromMilliseconds(500),
            Grace = TimeSpan.Zero,
            EntitySettle = EntitySettle,
            Protected = node == Archive ? [topic] : [],
        },
    };
}
