namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>Decides which of this node's topics a name of the form <c>label@hub</c> means.
/// </summary>
internal sealed class HubTopics(NodeContext node, CarriedTopics topics, NodeFacts facts)
{
    private static readonly TimeSpan WaitInterval = TimeSpan.FromMilliseconds(100);

    private readonly string[] _ownerSuffixes =
        [.. node.Options.JoinOffersFrom.Append(node.Self.Did).Select(key => $"@{key}")];

    private readonly Lock _gate = new();

    /// <summary>The running waits by label, and since when there has always been one.</summary>
    private readonly Dictionary<string, (int Count, TimeSpan Since)> _waits = [];

    public IEnumerable<TopicName> Sites => Names.Where(IsSiteTopic);

    /// <summary>The memory topics of single sites.</summary>
    public IEnumerable<TopicName> SitesInMemory =>
        Names.Where(topic => topic.IsInMemory && BelongsToSite(topic));

    /// <summary>The topics that all sites read.</summary>
    public IEnumerable<TopicName> Common => NamesOf(SpecialTopic.Common).Where(Contains);

    /// <summary>The topics with the latest values of single sites.</summary>
    public IEnumerable<TopicName> Values => NamesOf(SpecialTopic.SiteValues).Where(IsValues);

    /// <summary>Whether this node begins the fleet, or has taken it over.</summary>
    public bool IsOwner => IsFirstHubNode || Sites.Concat(Common).Any(Governs);

    /// <summary>What an operator must do for a site that has not received its topics.</summary>
    public string EnrolmentAdvice =>
        "A site receives only its own topics and the common ones. It must connect to the hub once, "
        + "after this command has run there with the site's own name: "
        + $"gossip fleet add NAME {node.Self.Did}";

    /// <summary>The names that have been awaited for longer than the catch-up timeout.</summary>
    public IEnumerable<string> OverdueTopics
    {
        get
        {
            lock (_gate)
            {
                return
                [
                    .. from wait in _waits
                       where IsOverdue(wait.Value.Since) && IsMissing(wait.Key)
                       select wait.Key + FleetTopics.HubSuffix,
                ];
            }
        }
    }

    /// <summary>Both nodes of a hub can have the same settings.</summary>
    private bool IsFirstHubNode => node.Options.Fleet.SecondHub is { } second
        ? second != node.Self.Did
        : node.Options.JoinOffersFrom is not [var first, ..] || first == node.Self.Did;

    private IEnumerable<TopicName> Names => topics.Carried.Select(topic => topic.Name);

    private bool IsSite => node.Options.IsSite;

    /// <summary>
    /// Whether a topic belongs to this node's hub. A topic keeps its name when its owner's key is
    /// rotated, so the policy counts too.
    /// </summary>
    public bool Contains(TopicName topic) =>
        Array.Exists(_ownerSuffixes, end => topic.Value.EndsWith(end, StringComparison.Ordinal))
        || PolicyOf(topic)?.Owner == node.Self.Did;

    /// <summary>
    /// Whether a topic has the latest values of a site. Without that site, it is an ordinary topic.
    /// </summary>
    public bool IsValues(TopicName topic) =>
        ValuesLabel.Of(topic) is { } label && Contains(topic) && HasSite(label.Site);

    /// <summary>Selects sites by their policies, which costs less than parsing all names.</summary>
    public IEnumerable<TopicName> SitesWhere(Func<PolicyView, bool> selects) => topics.Carried
        .Where(topic => facts.Policies.Of(topic.Topic) is { } policy && selects(policy))
        .Select(topic => topic.Name).Where(IsSiteTopic);

    /// <summary>Returns the topics of a site's name; normally one.</summary>
    public TopicName[] FindSite(string site) => FindAll(FleetTopics.SitePrefix + site);

    /// <summary>Returns the memory topics of a site's name; normally at most one.</summary>
    public TopicName[] FindSiteInMemory(string site) =>
        FleetTopics.MemorySitePrefix + site is var label && TopicName.Refusal(label) is null
            ? FindAll(label)
            : [];

    /// <summary>Returns the values topics by the names of their sites.</summary>
    public ILookup<string, TopicName> ValuesBySite() =>
        Values.ToLookup(topic => ValuesLabel.Of(topic)!.Site);

    /// <summary>What to check if a node that belongs to the fleet lacks one of its topics.
    /// </summary>
    /// <param name="label">The label in <c>label@hub</c>.</param>
    public string AdviceForMissing(string label) =>
        (IsSite, ValuesLabel.OwnSetIn(label) ?? ValuesLabel.Parse(label)?.Set) switch
        {
            _ when IsSiteInMemory(label) =>
                "Turn on fleet.site-memory-topics on the hub, and repeat gossip fleet add there "
                + "for the site.",
            (true, null) =>
                "Check the name, and that the hub has used the topic and is reachable. A site "
                + "receives only its own topics and the common ones.",
            (true, var set) => OwnValuesIn(set).Select(own => own.LengthRefusal).FirstOrDefault()
                ?? $"The hub must be reachable and must have used the set '{set}', for example "
                + "with AddSiteValues. If it has, repeat gossip fleet add there. A site receives "
                + "only its own values.",
            (false, null) =>
                "The first node of the hub must have used that topic, and must name this node in "
                + "fleet.second-hub.",
            (false, var set) =>
                "Check the site's name with gossip fleet list. The first node of the hub must have "
                + $"used the set '{set}', and must name this node in fleet.second-hub.",
        };

    public PolicyView? PolicyOf(TopicName topic) =>
        topics.Find(topic) is { } found ? facts.Policies.Of(found.Id) : null;

    public bool Governs(TopicName topic) => PolicyOf(topic) is { MayGovern: true };

    /// <summary>Whether this is a common or a values topic that this node creates on first use.
    /// </summary>
    public bool CreatesOnUse(TopicName topic) => node.Options.Preset == GossipPreset.Hub
        && (ValuesLabel.Of(topic) is { } values
            ? HasSite(values.Site)
            : node.Options.Fleet.CommonTopic && FleetTopics.IsCommon(topic.Label))
        && topic.Owner == node.Self.Did && IsOwner;

    /// <summary>Returns the joined topics that <c>label@hub</c> can mean; normally one.</summary>
    public TopicName[] FindAll(string label)
    {
        if (TopicName.WithoutMemoryPrefix(label) == FleetTopics.OwnSiteLabel)
        {
            return [.. !IsSite ? [] : label == FleetTopics.OwnSiteLabel ? Sites : SitesInMemory];
        }

        TopicName[] exact = [.. topics.Labels.TopicsWith(new(label)).Where(Contains)];
        return exact is [] && IsSite && ValuesLabel.OwnSetIn(label) is { } set
            ? [.. Values.Where(topic => ValuesLabel.Of(topic)!.Set == set)]
            : exact;
    }

    /// <summary>Returns null if this node has no such topic.</summary>
    /// <exception cref="GossipException">topic-ambiguous.</exception>
    public TopicName? Find(string label) => FindAll(label) switch
    {
        [] => null,
        [var only] => only,
        var several => throw new GossipException(
            "topic-ambiguous",
            $"'{label}{FleetTopics.HubSuffix}' can mean {string.Join(" or ", several)}. Use the "
            + "full name, or remove the topic that is out of use with gossip topics leave."),
    };

    /// <summary>Parses any name of a topic, and replaces <c>hub</c> by the owner.</summary>
    /// <exception cref="ArgumentException">The text is not a topic name.</exception>
    /// <exception cref="GossipException">policy-missing, topic-ambiguous, topic-unknown.
    /// </exception>
    public TopicText Resolve(string topic)
    {
        if (FleetTopics.LabelOf(topic) is not { Value: var label })
        {
            return TopicText.Parse(topic);
        }

        if (Find(label) is { } joined)
        {
            return new(joined, null);
        }

        var own = TopicName.Of(label, node.Self.Did);
        return CreatesOnUse(own) ? new(own, null) : throw Missing(label);
    }

    /// <summary>Whether a name means a topic that the hub has yet to send.</summary>
    public bool IsAwaited(string topic) =>
        FleetTopics.LabelOf(topic) is { Value: var label } && IsMissing(label);

    /// <summary>
    /// Waits until the hub has sent a topic. Other names need no wait. A long wait is reported
    /// through <see cref="OverdueTopics"/>.
    /// </summary>
    /// <exception cref="GossipException">stopped.</exception>
    public Task WaitAsync(string topic, CancellationToken stop) =>
        IsAwaited(topic) ? WaitAsync(topic, hasLimit: false, stop) : Task.CompletedTask;

    /// <summary>
    /// Waits only until the topic is overdue, for a call whose caller needs an answer. While a
    /// consumer has been waiting for that long, the call fails at once, as a publish does.
    /// </summary>
    /// <exception cref="GossipException">policy-missing, stopped.</exception>
    public Task WaitBrieflyAsync(string topic, CancellationToken stop) =>
        IsAwaited(topic) ? WaitAsync(topic, hasLimit: true, stop) : Task.CompletedTask;

    private IEnumerable<TopicName> NamesOf(SpecialTopic kind) =>
        topics.OfKind(kind).Select(topic => topic.Name);

    private static bool IsSiteInMemory(string label) =>
        label == TopicName.MemoryPrefix + FleetTopics.OwnSiteLabel
        || label.StartsWith(FleetTopics.MemorySitePrefix, StringComparison.Ordinal);

    private bool IsSiteTopic(TopicName topic) => !topic.IsInMemory && BelongsToSite(topic);

    private bool BelongsToSite(TopicName topic) =>
        FleetTopics.SiteOf(topic.Value) is not null && Contains(topic);

    private bool HasSite(string site) => FindSite(site).Length > 0;

    private IEnumerable<ValuesLabel> OwnValuesIn(string set) =>
        Sites.Select(site => new ValuesLabel(set, FleetTopics.SiteOf(site.Value)!));

    private async Task WaitAsync(string topic, bool hasLimit, CancellationToken stop)
    {
        var label = FleetTopics.LabelOf(topic)!.Value.Value;
        var since = CountWait(label, 1);
        try
        {
            while (IsMissing(label))
            {
                if (node.Stopping.IsCancellationRequested)
                {
                    throw CallErrors.Stopped;
                }

                if (hasLimit && IsOverdue(since) && FindAll(label).Length == 0)
                {
                    throw Missing(label);
                }

                await Task.Delay(WaitInterval, node.Time, stop).ConfigureAwait(false);
            }
        }
        finally
        {
            CountWait(label, -1);
        }
    }

    /// <summary>Returns since when the label has been awaited.</summary>
    private TimeSpan CountWait(string label, int change)
    {
        lock (_gate)
        {
            var (count, since) = _waits.GetValueOrDefault(label, (0, node.Now.Elapsed));
            _waits[label] = (count + change, since);
            if (count + change == 0)
            {
                _waits.Remove(label);
            }

            return since;
        }
    }

    private bool IsOverdue(TimeSpan since) =>
        node.Now.Elapsed - since >= node.Options.Times.CatchUpTimeout;

    private bool IsMissing(string label) =>
        !FindAll(label).Any(topics.IsReady) && ExpectsOffer(label);

    private bool ExpectsOffer(string label) => IsSite
        || ((FleetTopics.IsCommon(label) || ValuesLabel.Parse(label) is not null) && !IsOwner);

    private GossipException Missing(string label)
    {
        var name = label + FleetTopics.HubSuffix;
        return ExpectsOffer(label)
            ? new GossipException(
                "policy-missing",
                $"This node has not received the topic '{name}' yet. "
                + (IsSite ? "If it was just added, try again in a few seconds. " : "")
                + (IsSite && !Sites.Any() ? EnrolmentAdvice : AdviceForMissing(label)))
            : node.Options.Preset == GossipPreset.Hub && ValuesLabel.Parse(label) is { } values
            ? new GossipException(
                "site-unknown",
                $"The topic '{name}' cannot be used, because there is no site '{values.Site}'. To "
                + "see all, run: gossip fleet list")
            : new GossipException(
                "topic-unknown",
                $"This node has no topic '{name}'. On a hub, gossip fleet list shows the sites. A "
                + "site needs the hub's DIDs in join-offers-from."
                + (IsSiteInMemory(label) ? $" {AdviceForMissing(label)}" : ""));
    }
}
