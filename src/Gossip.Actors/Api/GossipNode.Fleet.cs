using System.Runtime.CompilerServices;
using Gossip.Actors.Features.Fleets;

namespace Gossip.Actors;

/// <summary>The sites of a hub, and the names of a fleet's topics.</summary>
public sealed partial class GossipNode
{
    /// <summary>Adds, removes and lists the sites of this hub.</summary>
    public FleetSites Fleet => new(this, _features.Fleet.Enrolment, _features.Fleet.Figures);

    internal HubTopics HubTopics => _node.Frame.HubTopics;

    internal SiteRoster SiteRoster => _features.Fleet.Roster;

    internal SiteValueSets SiteValueSets => _features.Fleet.ValueSets;

    /// <inheritdoc cref="HubTopics.Resolve"/>
    internal TopicText Resolve(string topic) => HubTopics.Resolve(topic);

    /// <inheritdoc cref="HubTopics.WaitAsync(string, CancellationToken)"/>
    internal Task WaitForTopicAsync(string topic, CancellationToken stop) =>
        HubTopics.WaitAsync(topic, stop);

    /// <inheritdoc cref="TopicAdministration.WaitForRenameAsync"/>
    internal Task<bool> WaitForRenameAsync(TopicName topic, CancellationToken stop) =>
        _node.Administration.Topics.WaitForRenameAsync(topic, stop);

    private Task CreateFleetTopicAsync(TopicName topic) => ValuesLabel.Of(topic) is { } values
        ? SiteValueSets.CreateAsync(values)
        : _features.Fleet.Enrolment.CreateCommonTopicAsync(topic.Label);

    private async IAsyncEnumerable<Message<T>> SubscribeWhenReceivedAsync<T>(
        string topic, SubscribeOptions? options, [EnumeratorCancellation] CancellationToken stop)
        where T : notnull
    {
        try
        {
            await WaitForTopicAsync(topic, stop).ConfigureAwait(false);
        }
        catch (GossipException e)
            when (e.Code == GossipErrorCodes.Stopped && options is not { StopAtEnd: true })
        {
            yield break;
        }

        await foreach (var message in
            SubscribeAsync<T>(Resolve(topic).Name.Value, options, stop).ConfigureAwait(false))
        {
            yield return message;
        }
    }
}
