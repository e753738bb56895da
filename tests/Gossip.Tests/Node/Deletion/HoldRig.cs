using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Holds;

/// <summary>Helpers for real nodes whose retention acts without delay.</summary>
internal static class HoldRig
{
    public const string Orders = "orders";

    public static readonly GossipRetentionOptions Eager = new()
    {
        Grace = TimeSpan.Zero,
        SweepInterval = TimeSpan.FromMilliseconds(100),
        ClockGrace = TimeSpan.FromDays(365),
    };

    public static readonly GossipRetentionOptions Brief =
        Eager with { Keep = TimeSpan.FromMilliseconds(1) };

    /// <summary>Four of the messages below fit.</summary>
    public static readonly GossipRetentionOptions Small = Eager with { TopicBytesMax = 5600 };

    /// <summary>Publishes messages of a kilobyte, each of which repeats one digit.</summary>
    /// <returns>Their positions.</returns>
    public static async Task<List<long>> PublishAsync(
        GossipNode node, string digits, string topic = Orders)
    {
        List<long> positions = [];
        foreach (var digit in digits)
        {
            var receipt = await node.PublishAsync(topic, new string(digit, 1000));
            positions.Add(receipt.Position.Position);
        }

        return positions;
    }

    /// <summary>Publishes more than fits, and returns the refusal of the next publish.</summary>
    public static async Task<GossipException> FillAsync(GossipNode node, string topic = Orders)
    {
        await PublishAsync(node, "999999999", topic);
        await Cluster.UntilAsync(
            async () => node.Problems.Read().Any(problem => problem.Code == "topic-full"),
            () => $"'{topic}' is not full.");
        var refusal =
            await Assert.ThrowsAsync<GossipException>(() => PublishAsync(node, "0", topic));
        Assert.Equal("topic-full", refusal.Code);
        return refusal;
    }

    public static async Task<string> ReadAsync(GossipNode node, string topic = Orders) =>
        string.Concat(
            await node.SubscribeAsync<string>(topic, new() { StopAtEnd = true })
                .Select(message => message.Value[0]).ToListAsync());

    public static async Task UntilStoredAsync(GossipNode node, string digits, string topic = Orders)
    {
        var found = "";
        await Cluster.UntilAsync(
            async () => (found = await ReadAsync(node, topic)) == digits,
            () => $"'{topic}' has '{found}' instead of '{digits}'.");
    }

    /// <summary>Waits until a sweep has found that a holder keeps entries beyond a limit.</summary>
    public static async Task<NodeProblem> UntilHeldAsync(
        GossipNode node, string subject, string code = "retention-held")
    {
        NodeProblem? found = null;
        await Cluster.UntilAsync(
            async () => (found = Find(node, subject, code)) is not null,
            () => $"No {code} names {subject}: {string.Join(' ', node.Problems.Read())}");
        return found!;
    }

    public static Task UntilReleasedAsync(GossipNode node) => Cluster.UntilAsync(
        async () => !node.Problems.Read().Any(p => p.Code is "retention-held" or "topic-full"),
        () => string.Join(' ', node.Problems.Read()));

    /// <summary>Creates a group, and stops its only worker when it has handled everything.
    /// </summary>
    public static async Task RunGroupAsync(
        GossipNode node, string group, string topic = Orders, List<char>? handled = null)
    {
        await using var worker = await node.Groups.JoinAsync<string>(
            topic, group, async (message, _) => handled?.Add(message.Value[0]),
            new() { MaxConcurrency = 1 });
        await node.Groups.WaitUntilIdleAsync(topic, group);
    }

    private static NodeProblem? Find(GossipNode node, string subject, string code) =>
        node.Problems.Read().FirstOrDefault(p => p.Subject == subject && p.Code == code);
}
