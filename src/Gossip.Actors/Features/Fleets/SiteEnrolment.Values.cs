using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Fleets;

/// <summary>Gives each site its topic in every set of latest values.</summary>
internal sealed partial class SiteEnrolment
{
    /// <summary>The sets that were used since the start. Without sites, a set has no topic.
    /// </summary>
    private readonly ConcurrentDictionary<string, bool> _usedSets = new();

    /// <summary>The sets that all sites have got since the start.</summary>
    private readonly ConcurrentDictionary<string, bool> _completeSets = new();

    /// <summary>The sets that some site may lack, for example after an interruption.</summary>
    public IEnumerable<string> IncompleteSets => FindSets().Except(_completeSets.Keys);

    /// <summary>Records a set, so that the sites that are added later get it.</summary>
    public void NoteSet(string set) => _usedSets[set] = true;

    /// <summary>Creates the topic of one site, which a call is about to use.</summary>
    /// <exception cref="GossipException">site-unknown, policy-refused, store-…, stopped.
    /// </exception>
    public Task<TopicName> CreateValuesTopicAsync(ValuesLabel label) => InTurnAsync(async () =>
    {
        ThrowIfNotOwner([label.Site]);
        var replaced = roster.FindReplacedKeys();
        ThrowIfSecondHubIsIn(replaced);
        if (FindTopicOf(label.Site) is not { } site || !roster.HasNodes(label.Site))
        {
            throw new GossipException(
                "site-unknown",
                $"The site '{label.Site}' was removed, so it does not get the set '{label.Set}'. "
                + "To add it again, run: gossip fleet add");
        }

        NoteSet(label.Set);
        _completeSets.TryRemove(label.Set, out _);
        return await CompleteValuesAsync(label, site, replaced).ConfigureAwait(false);
    });

    /// <summary>
    /// Gives a set to all sites that this node governs. If that fails for one site, the others get
    /// it before the exception is thrown.
    /// </summary>
    /// <exception cref="GossipException">policy-refused, store-…, stopped.</exception>
    public Task CompleteSetAsync(string set) => InTurnAsync(async () =>
    {
        if (!hub.IsOwner || _completeSets.ContainsKey(set))
        {
            return false;
        }

        var replaced = roster.FindReplacedKeys();
        ThrowIfSecondHubIsIn(replaced);
        var pending =
            from site in hub.Sites.ToList()
            let label = new ValuesLabel(set, FleetTopics.SiteOf(site.Value)!)
            where hub.Governs(site) && roster.HasNodes(label.Site) && Fits(label)
                && Array.TrueForAll(hub.FindAll($"{label}"), hub.Governs)
            select CompleteValuesAsync(label, site, replaced);
        await InTurn.RunAsync(pending.Chunk(SitesAtOnce), some => Task.WhenAll(some))
            .ConfigureAwait(false);
        return _completeSets.TryAdd(set, true);
    });

    /// <summary>
    /// Revokes the nodes that were removed from a site, but are still in its values topics. A
    /// restored hub can get such a topic back after the removal.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task RevokeRemovedAsync(TopicName values) =>
        FindRemovedIn(values).Length == 0 ? Task.CompletedTask : InTurnAsync(async () =>
        {
            await RevokeAsync(values, () => FindRemovedIn(values), node.Stopping)
                .ConfigureAwait(false);
            return true;
        });

    [LoggerMessage(995, LogLevel.Warning, "{reason}")]
    private static partial void SetSkipped(ILogger logger, string reason);

    private string[] FindSets() =>
        [.. hub.Values.Select(topic => ValuesLabel.Of(topic)!.Set).Union(_usedSets.Keys)];

    private Did[] FindRemovedIn(TopicName values)
    {
        if (!hub.Governs(values) || hub.FindSite(ValuesLabel.Of(values)!.Site) is not [var site]
            || hub.PolicyOf(site) is not { FormerWriters: [_, ..] former } policy)
        {
            return [];
        }

        // A node that was added again stays, also if its rotation has yet to reach the values.
        var current = roster.SiteNodesOf(site);
        var rotated = policy.RotatedInvitations.Where(r => !r.IsRevoked).SelectMany(r => r.All);
        Did[] removed = [.. former.Select(writer => writer.Did).Except(current).Except(rotated)];
        var keys = roster.FindKeysIn(values, site, removed).Except(current);
        return [.. keys.Except(roster.HubNodesOf(values))];
    }

    private bool Fits(ValuesLabel label)
    {
        if (label.LengthRefusal is { } reason)
        {
            SetSkipped(node.Logger, reason);
        }

        return label.LengthRefusal is null;
    }

    /// <summary>A restored hub also takes back the topics of sets that it no longer knows.
    /// </summary>
    private async Task<bool> AddValuesAsync(
        FleetSite site, string[] sets, Dictionary<Did, Did> replaced, CancellationToken stop)
    {
        var labels = sets.Select(set => new ValuesLabel(set, site.Name))
            .Union(forgotten.Values.Where(label => label.Site == site.Name)).Where(Fits).ToList();
        var hasChanged = false;
        foreach (var label in labels)
        {
            hasChanged |= await AddTopicAsync($"{label}", site, stop).ConfigureAwait(false);

            // The site keeps the nodes that the call does not name.
            await CompleteValuesAsync(label, FindTopicOf(site.Name)!.Value, replaced)
                .ConfigureAwait(false);
        }

        return hasChanged;
    }

    /// <summary>
    /// No operator has asked for these invitations, so they leave out every key that is in doubt:
    /// one that was rotated, is unconfirmed, or was revoked in this topic.
    /// </summary>
    private async Task<TopicName> CompleteValuesAsync(
        ValuesLabel label, TopicName site, Dictionary<Did, Did> replaced)
    {
        var (topic, _) = await PrepareTopicAsync($"{label}", node.Stopping).ConfigureAwait(false);
        var unconfirmed = (hub.PolicyOf(site)?.Members ?? []).Where(m => m.IsUnconfirmed);
        var revoked = hub.PolicyOf(topic)?.FormerWriters ?? [];
        var nodes = roster.SiteNodesOf(site).Except(unconfirmed.Select(member => member.Did))
            .Except(revoked.Select(former => former.Did));
        foreach (var did in nodes)
        {
            if (replaced.TryGetValue(did, out var successor))
            {
                RotatedKeySkipped(node.Logger, did, topic.Label, successor);
            }
            else
            {
                await InviteAsync(topic, did, writes: true, node.Stopping).ConfigureAwait(false);
            }
        }

        return topic;
    }
}
