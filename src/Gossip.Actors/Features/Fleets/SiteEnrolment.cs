using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Fleets;

/// <summary>
/// Adds and removes sites. Each step is skipped if the policy already has its result, so repeating
/// a call completes one that was interrupted.
/// </summary>
internal sealed partial class SiteEnrolment(
    NodeContext node, HubTopics hub, SiteRoster roster, TopicAdministration topics,
    ForgottenTopics forgotten)
{
    /// <summary>Sites that are added at the same time share commits of the store.</summary>
    private const int SitesAtOnce = 32;

    private Task _lastChange = Task.CompletedTask;

    /// <summary>Checks all sites, and adds them.</summary>
    /// <param name="sites">The sites.</param>
    /// <param name="readmits">Whether revoked nodes are added again. An old list has them too.
    /// </param>
    /// <param name="force">Whether new nodes may get the name of a removed site.</param>
    /// <param name="stop">Interrupts the change.</param>
    public Task<SitesAdded> AddAsync(
        FleetSite[] sites, bool readmits, bool force,
        CancellationToken stop) => InTurnAsync<SitesAdded>(async () =>
    {
        ThrowIfNotOwner(sites.Select(site => site.Name));
        var replaced = roster.FindReplacedKeys();
        ThrowIfInvalid(sites, replaced);
        ThrowIfSecondHubIsIn(replaced);
        var revoked = roster.ListRevokedNodes();
        Array.ForEach(force ? [] : sites, site => ThrowIfNameIsReused(site, revoked));
        var everRevoked = revoked.SelectMany(former => former).ToHashSet();
        List<string> skipped = [];
        sites = readmits ? sites : [.. sites.Select(WithoutRevoked).Where(s => s.Nodes.Count > 0)];
        TopicName[] common = [];
        if (node.Options.Fleet.CommonTopic)
        {
            foreach (var label in hub.Common.Select(t => t.Label).Union([FleetTopics.CommonLabel]))
            {
                await PrepareTopicAsync(label, stop).ConfigureAwait(false);
            }

            common = [.. hub.Common];
        }

        var sets = FindSets();
        var changed = 0;
        foreach (var some in sites.Chunk(SitesAtOnce))
        {
            var results = await Task
                .WhenAll(some.Select(site => AddAsync(site, common, sets, replaced, stop)))
                .ConfigureAwait(false);
            changed += results.Count(hasChanged => hasChanged);
        }

        return new(changed, [.. skipped]);

        FleetSite WithoutRevoked(FleetSite site)
        {
            var isRevoked = site.Nodes.ToLookup(text => ParseNode(text) is var did
                && everRevoked.Contains(did)
                && !(FindTopicOf(site.Name) is { } own && roster.SiteNodesOf(own).Contains(did)));
            foreach (var did in isRevoked[true].Select(ParseNode))
            {
                skipped.Add($"{did}");
                RevokedNodeSkipped(node.Logger, did, site.Name);
            }

            return site with { Nodes = [.. isRevoked[false]] };
        }
    });

    /// <summary>Revokes some nodes of a site, or all for null, and returns their number.</summary>
    public Task<int> RemoveAsync(string site, string[]? nodes, CancellationToken stop) =>
        InTurnAsync(async () =>
        {
            var topic = FindTopicOf(site) ?? throw new GossipException(
                "site-unknown", $"There is no site '{site}'. To see all, run: gossip fleet list");
            ThrowIfNotOwner([site]);
            var named = nodes?.Select(ParseNode).ToArray();
            if (named?.Except(roster.SiteNodesOf(topic)).FirstOrDefault() is { } stranger)
            {
                throw new GossipException(
                    "member-unknown", $"{stranger} is not a node of the site '{site}'.");
            }

            if (WarningForRemoval(site, nodes) is { } warning)
            {
                RemovedOffline(node.Logger, warning);
            }

            // The site's topic comes last, because a repeated call finds the nodes there.
            var leaving = roster.FindKeysIn(topic, topic, named);
            var others = hub.ValuesBySite()[site].Concat(hub.FindSiteInMemory(site));
            foreach (var affected in others.Concat(hub.Common).Append(topic))
            {
                await RevokeAsync(affected, () => FindLeaving(affected, topic, named), stop)
                    .ConfigureAwait(false);
            }

            Array.ForEach(leaving, did => NodeRemoved(node.Logger, did, site));
            return leaving.Length;
        });

    /// <summary>Returns a warning if nodes that are to be removed may hold unsent messages.
    /// </summary>
    public string? WarningForRemoval(string site, string[]? nodes) =>
        FindTopicOf(site) is { } topic && roster.FindAbsentNodes(topic)
            .Any(did => nodes is null || nodes.Select(ParseNode).Contains(did))
            ? $"A node of the site '{site}' is revoked although it is offline. Messages that it "
                + "has not sent are withdrawn. To recover them, add it again, and run gossip "
                + "withdrawn republish there."
            : null;

    /// <summary>Takes over the fleet's topics that are not yet this node's; returns their number.
    /// </summary>
    public Task<int> TakeOverAsync(CancellationToken stop) => InTurnAsync(async () =>
    {
        var foreign = hub.Sites.Concat(hub.SitesInMemory).Concat(hub.Common).Concat(hub.Values)
            .Where(topic => !hub.Governs(topic)).ToList();

        // The sites that this node could not govern may lack sets.
        _completeSets.Clear();
        foreach (var topic in foreign)
        {
            await topics.GovernAsync(topic, new PolicyCommand.TakeOver(), stop)
                .ConfigureAwait(false);
        }

        return foreign.Count;
    });

    /// <summary>
    /// Creates a common topic, and invites all present sites. It cannot be cancelled, because the
    /// next use of the topic would not invite the remaining ones.
    /// </summary>
    public Task CreateCommonTopicAsync(string label) => InTurnAsync(async () =>
    {
        ThrowIfNotOwner([]);
        var replaced = roster.FindReplacedKeys();
        ThrowIfSecondHubIsIn(replaced);
        var (topic, _) = await PrepareTopicAsync(label, node.Stopping).ConfigureAwait(false);
        var keys = hub.Sites.SelectMany(roster.SiteNodesOf).ToList();
        foreach (var key in keys.Where(replaced.ContainsKey))
        {
            RotatedKeySkipped(node.Logger, key, label, replaced[key]);
        }

        foreach (var some in keys.Except(replaced.Keys).Chunk(SitesAtOnce))
        {
            await Task
                .WhenAll(some.Select(did => InviteAsync(topic, did, writes: false, node.Stopping)))
                .ConfigureAwait(false);
        }

        return topic;
    });

    [LoggerMessage(990, LogLevel.Information, "Added the node {did} to the site '{site}'.")]
    private static partial void NodeAdded(ILogger logger, Did did, string site);

    [LoggerMessage(991, LogLevel.Information, "Removed the node {did} from the site '{site}'.")]
    private static partial void NodeRemoved(ILogger logger, Did did, string site);

    [LoggerMessage(1677, LogLevel.Warning,
        "The node {did} was not added to the site '{site}', because it was revoked. To admit it "
        + "again, add that site by its name, and not in a list.")]
    private static partial void RevokedNodeSkipped(ILogger logger, Did did, string site);

    [LoggerMessage(1116, LogLevel.Warning, "{warning}")]
    private static partial void RemovedOffline(ILogger logger, string warning);

    [LoggerMessage(994, LogLevel.Warning,
        "The node {did} was not invited to the topic '{topic}', because its key was rotated to "
        + "{successor}. If that is the node's new key, add it to its site with gossip fleet add.")]
    private static partial void RotatedKeySkipped(
        ILogger logger, Did did, string topic, Did successor);

    private static Did ParseNode(string? text) =>
        PastedText.TryParseDid(text ?? "", out var did, out var reason)
            ? did
            : throw new GossipException("site-invalid", $"A node has an invalid DID. {reason}");

    /// <summary>Concurrent calls could create a topic twice, or give one node to two sites.
    /// </summary>
    private async Task<T> InTurnAsync<T>(Func<Task<T>> change)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastChange, done.Task).ConfigureAwait(false);
        try
        {
            return await change().ConfigureAwait(false);
        }
        finally
        {
            done.SetResult();
        }
    }

    private TopicName? FindTopicOf(string site) =>
        FleetSite.RefusalOf(site) is null ? hub.Find(FleetTopics.SitePrefix + site) : null;

    /// <summary>A node must not escape by rotating its key while it is being removed.</summary>
    private async Task RevokeAsync(TopicName topic, Func<Did[]> findKeys, CancellationToken stop)
    {
        while (findKeys() is [var did, ..])
        {
            var revocation = new PolicyCommand.Revoke(did) { FollowsRotations = true };
            await topics.GovernAsync(topic, revocation, stop).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// After a restore, a site's values topic or memory topic can have writers that its main topic
    /// lacks. They leave with the whole site.
    /// </summary>
    private Did[] FindLeaving(TopicName topic, TopicName site, Did[]? nodes) =>
    [
        .. roster.FindKeysIn(topic, site, nodes),
        .. nodes is null
            && (hub.IsValues(topic) || (topic.IsInMemory && !hub.Common.Contains(topic)))
            ? roster.FindKeysIn(topic, topic, null).Except(roster.HubNodesOf(site))
            : [],
    ];

    private void ThrowIfNotOwner(IEnumerable<string> sites)
    {
        var values = hub.ValuesBySite();
        var affected = sites.Select(FindTopicOf).OfType<TopicName>().Concat(hub.Common)
            .Concat(sites.SelectMany(site => values[site].Concat(hub.FindSiteInMemory(site))))
            .ToList();
        if (affected.FindAll(topic => !hub.Governs(topic)) is [var foreign, ..])
        {
            throw new GossipException(
                "policy-refused",
                $"Sites are added and removed on the node that owns '{foreign}'. If that node is "
                + "lost for good, run this on the second hub node: gossip fleet take-over");
        }

        if (!hub.IsOwner)
        {
            throw new GossipException(
                "policy-refused",
                "Sites are added on the first node of the hub. According to join-offers-from and "
                + "fleet.second-hub, this is another node.");
        }
    }

    private void ThrowIfInvalid(FleetSite[] sites, Dictionary<Did, Did> replaced)
    {
        var check = new SiteListCheck { ReplacedKeys = replaced };
        var listed = sites.SelectMany(site => site.Nodes ?? [])
            .Select(text => PastedText.TryParseDid(text ?? "", out var did, out _) ? did : null)
            .ToHashSet();
        Func<MemberView, bool> isListed = member => listed.Contains(member.Did);
        foreach (var topic in hub.SitesWhere(policy => policy.Members.Any(isListed)))
        {
            var site = FleetTopics.SiteOf(topic.Value)!;
            Array.ForEach(roster.SiteNodesOf(topic), did => check.ReserveForSite(did, site));
        }

        check.ReserveForHub(node.Self.Did);
        if (node.Options.Fleet.SecondHub is { } second)
        {
            check.ReserveForHub(second);
        }

        var refusals = sites.Select(site => check.Add(site) ?? MemoryTopicRefusalOf(site));
        if (refusals.OfType<string>().FirstOrDefault() is { } refusal)
        {
            throw new GossipException("site-invalid", $"{refusal} Nothing was changed.");
        }
    }

    private void ThrowIfNameIsReused(FleetSite site, ILookup<string, Did> revoked)
    {
        var former = revoked[site.Name];
        if (former.Any() && !roster.HasNodes(site.Name)
            && site.Nodes.Select(ParseNode).Except(former).FirstOrDefault() is { } stranger)
        {
            throw new GossipException(
                GossipErrorCodes.ForceRequired,
                $"The site '{site.Name}' was removed, and its new node {stranger} could read all "
                + "of its old messages. Choose another name, or repeat with --force (force=true "
                + "in the HTTP API and the library). Nothing was changed.");
        }
    }

    private string? MemoryTopicRefusalOf(FleetSite site)
    {
        var lengthMax = TopicName.LabelBytesMax - FleetTopics.MemorySitePrefix.Length;
        return node.Options.Fleet.SiteMemoryTopics && site.Name.Length > lengthMax
            ? $"The name of the site '{site.Name}' is too long for its memory topic. With "
                + $"fleet.site-memory-topics, it can have {lengthMax} characters."
            : null;
    }

    private void ThrowIfSecondHubIsIn(Dictionary<Did, Did> replaced)
    {
        if (node.Options.Fleet.SecondHub is { } second && second != node.Self.Did
            && replaced.TryGetValue(second, out var successor))
        {
            throw new GossipException(
                "policy-refused",
                $"The key {second} was rotated to {successor}. If that is the node's new key, put "
                + "it into the setting fleet.second-hub. Nothing was changed.");
        }
    }

    private async Task<bool> AddAsync(
        FleetSite site, TopicName[] common, string[] sets, Dictionary<Did, Did> replaced,
        CancellationToken stop)
    {
        var (topic, hasChanged) = await PrepareTopicAsync(FleetTopics.SitePrefix + site.Name, stop)
            .ConfigureAwait(false);
        foreach (var did in site.Nodes.Select(ParseNode))
        {
            if (await InviteAsync(topic, did, writes: true, stop).ConfigureAwait(false))
            {
                hasChanged = true;
                NodeAdded(node.Logger, did, site.Name);
            }

            foreach (var shared in common)
            {
                hasChanged |=
                    await InviteAsync(shared, did, writes: false, stop).ConfigureAwait(false);
            }
        }

        hasChanged |= await AddMemoryTopicAsync(site, stop).ConfigureAwait(false);
        return await AddValuesAsync(site, sets, replaced, stop).ConfigureAwait(false) || hasChanged;
    }

    /// <summary>A site that has a memory topic keeps it for its new nodes, whatever the setting.
    /// </summary>
    private async Task<bool> AddMemoryTopicAsync(FleetSite site, CancellationToken stop)
    {
        if (!node.Options.Fleet.SiteMemoryTopics && hub.FindSiteInMemory(site.Name) is [])
        {
            return false;
        }

        return await AddTopicAsync(FleetTopics.MemorySitePrefix + site.Name, site, stop)
            .ConfigureAwait(false);
    }

    /// <summary>Prepares a topic, and invites the nodes of a site as its writers.</summary>
    private async Task<bool> AddTopicAsync(string label, FleetSite site, CancellationToken stop)
    {
        var (topic, hasChanged) = await PrepareTopicAsync(label, stop).ConfigureAwait(false);
        foreach (var did in site.Nodes.Select(ParseNode))
        {
            hasChanged |= await InviteAsync(topic, did, writes: true, stop).ConfigureAwait(false);
        }

        return hasChanged;
    }

    /// <summary>Creates a topic if necessary, and gives the second hub node its rights.</summary>
    private async Task<(TopicName Topic, bool HasChanged)> PrepareTopicAsync(
        string label, CancellationToken stop)
    {
        await topics.WaitForRenameAsync(TopicName.Of(label, node.Self.Did), stop)
            .ConfigureAwait(false);
        var existing = hub.Find(label);
        var topic = existing
            ?? (await topics.CreateAsync(label, new(), 0, stop).ConfigureAwait(false)).Name;
        var hasChanged = existing is null;
        if (node.Options.Fleet.SecondHub is { } second && second != node.Self.Did)
        {
            // The appointment comes first, because a writer without one counts as a site's node.
            if (!RightsOf(topic, second).Contains(MemberRight.Successor))
            {
                var appointment = new PolicyCommand.Appoint(second, PolicyRole.Successor);
                await topics.GovernAsync(topic, appointment, stop).ConfigureAwait(false);
                hasChanged = true;
            }

            hasChanged |=
                await InviteAsync(topic, second, writes: true, stop).ConfigureAwait(false);
        }

        return (topic, hasChanged);
    }

    /// <summary>Returns false if the node already has this right.</summary>
    private async Task<bool> InviteAsync(
        TopicName topic, Did did, bool writes, CancellationToken stop)
    {
        if (RightsOf(topic, did)
            .Any(right => !writes || right is MemberRight.Writer or MemberRight.Checkpointer))
        {
            return false;
        }

        await topics.GovernAsync(topic, new PolicyCommand.Invite(did, writes, 0, ""), stop)
            .ConfigureAwait(false);
        return true;
    }

    private IEnumerable<MemberRight?> RightsOf(TopicName topic, Did did) =>
        (hub.PolicyOf(topic)?.Members ?? []).Where(m => m.Did == did).Select(m => m.Granted);
}

/// <param name="Changed">The number of sites that were added or changed.</param>
/// <param name="Skipped">The revoked nodes that were not added.</param>
internal sealed record SitesAdded(int Changed, string[] Skipped);
