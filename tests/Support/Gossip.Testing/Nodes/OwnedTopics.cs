using Gossip.Actors;

namespace Gossip.Tests.Nodes;

/// <summary>Creates the topics that the tests of patterns read.</summary>
internal static class OwnedTopics
{
    public static string Sites(this GossipNode owner) => $"site/*@{owner.Did}";

    /// <summary>Creates a topic with these messages, and returns its name.</summary>
    public static async Task<string> CreateTopicAsync(
        this GossipNode owner, string label, params string[] messages)
    {
        var name = (await owner.Policies.CreateAsync(label, new())).Name.Value;
        if (messages.Length > 0)
        {
            await owner.PublishManyAsync(name, messages);
        }

        return name;
    }

    public static async Task ShareAsync(this GossipNode owner, string topic, GossipNode other)
    {
        await owner.Policies.InviteAsync(new(topic), other.Did, new());
        await other.JoinAsync(owner.GetTopic(new(topic)));
    }
}
