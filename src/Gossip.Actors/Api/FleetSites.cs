using Gossip.Actors.Api;
using Gossip.Actors.Features.Fleets;

namespace Gossip.Actors;

/// <summary>
/// Adds, removes and lists the sites of a hub. A change is durable when its task completes, and the
/// sites need not be connected. <see cref="FleetTopics"/> has the names of their topics.
/// </summary>
public sealed class FleetSites
{
    private readonly GossipNode _node;
    private readonly SiteEnrolment _enrolment;
    private readonly SiteFigures _figures;

    internal FleetSites(GossipNode node, SiteEnrolment enrolment, SiteFigures figures)
    {
        _node = node;
        _enrolment = enrolment;
        _figures = figures;
    }

    /// <summary>
    /// Creates a site's topic and its sets of values, and invites its nodes to these and to the
    /// common topics. An existing site keeps its other nodes. Repeat the call to complete one that
    /// was interrupted.
    /// </summary>
    /// <param name="name">See <see cref="FleetSite.Name"/>.</param>
    /// <param name="nodes">The DIDs of the site's nodes.</param>
    /// <param name="cancellationToken">Interrupts the change.</param>
    /// <returns>Whether anything was changed.</returns>
    /// <exception cref="GossipException">
    /// force-required: a removed site had this name, and other nodes; site-invalid, policy-refused,
    /// store-…, stopped.
    /// </exception>
    public Task<bool> AddAsync(
        string name, IEnumerable<string> nodes, CancellationToken cancellationToken = default) =>
        AddAsync(name, nodes, force: false, cancellationToken);

    /// <summary>Adds a site, and can give it the name and the messages of a removed one.</summary>
    /// <param name="name">See <see cref="FleetSite.Name"/>.</param>
    /// <param name="nodes">The DIDs of the site's nodes.</param>
    /// <param name="force">Whether new nodes may get the name of a removed site.</param>
    /// <param name="cancellationToken">Interrupts the change.</param>
    /// <inheritdoc cref="AddAsync(string, IEnumerable{string}, CancellationToken)"/>
    public async Task<bool> AddAsync(
        string name, IEnumerable<string> nodes, bool force,
        CancellationToken cancellationToken = default) =>
        await AddAsync([new(name, [.. nodes])], readmits: true, force, cancellationToken)
            .ConfigureAwait(false) is { Changed: > 0 };

    /// <summary>
    /// Adds many sites. If one of them is invalid, nothing is changed. Nodes that were revoked are
    /// logged and left out, so that an outdated list does not admit them again.
    /// </summary>
    /// <returns>The number of sites that were added or changed.</returns>
    /// <inheritdoc cref="AddAsync(string, IEnumerable{string}, CancellationToken)"/>
    public async Task<int> AddAsync(
        IEnumerable<FleetSite> sites, CancellationToken cancellationToken = default) =>
        (await AddAsync([.. sites], readmits: false, force: false, cancellationToken)
            .ConfigureAwait(false)).Changed;

    /// <inheritdoc cref="SiteEnrolment.AddAsync(FleetSite[], bool, bool, CancellationToken)"/>
    internal Task<SitesAdded> AddAsync(
        FleetSite[] sites, bool readmits, bool force, CancellationToken stop) =>
        _enrolment.AddAsync(sites, readmits, force, stop).AbandonOn(stop);

    /// <summary>
    /// Revokes a site's nodes in all topics of the fleet. The messages that this node has
    /// received stay, and all others are withdrawn. The node logs a warning if the site is offline.
    /// </summary>
    /// <param name="name">The name of the site.</param>
    /// <param name="nodes">The DIDs of the nodes to revoke; null for all.</param>
    /// <param name="cancellationToken">Interrupts the change.</param>
    /// <returns>The number of nodes that were revoked.</returns>
    /// <exception cref="GossipException">
    /// site-unknown, site-invalid, member-unknown, policy-refused, store-…, stopped.
    /// </exception>
    public Task<int> RemoveAsync(
        string name, IEnumerable<string>? nodes = null,
        CancellationToken cancellationToken = default) =>
        _enrolment.RemoveAsync(name, nodes?.ToArray(), cancellationToken)
            .AbandonOn(cancellationToken);

    /// <inheritdoc cref="SiteEnrolment.WarningForRemoval"/>
    internal string? WarningForRemoval(string name, IEnumerable<string>? nodes) =>
        _enrolment.WarningForRemoval(name, nodes?.ToArray());

    /// <summary>
    /// Makes the second hub node the owner of all the fleet's topics, after the first one is lost
    /// for good. See <see cref="TopicPolicies.TakeOverAsync"/>.
    /// </summary>
    /// <returns>The number of topics that were taken over.</returns>
    /// <exception cref="GossipException">policy-refused, store-…, stopped.</exception>
    public Task<int> TakeOverAsync(CancellationToken cancellationToken = default) =>
        _enrolment.TakeOverAsync(cancellationToken).AbandonOn(cancellationToken);

    /// <summary>
    /// Returns the latest values that each site has in a set. The first node of the hub gives the
    /// set to all sites, also to later ones. A site opens <see cref="FleetTopics.OwnValues"/>.
    /// </summary>
    /// <typeparam name="T">A registered type, <see cref="string"/> or bytes.</typeparam>
    /// <param name="set">See <see cref="FleetTopics.OwnValues"/>.</param>
    /// <param name="options">
    /// Apply to the topic of each site. Reads of all sites never wait for a catch-up.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait, but not the creation of the set.</param>
    /// <exception cref="ArgumentException">The text is not the name of a set.</exception>
    /// <exception cref="GossipException">
    /// options-invalid, also if the node lacks the preset <c>hub</c>; message-type-unknown.
    /// </exception>
    public async Task<ISiteValues<T>> OpenValuesAsync<T>(
        string set, LatestOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull
    {
        ValuesLabel.CheckSet(set);
        options?.Check();
        new MessageReader<T>(_node.Messages).ThrowIfSelectsNothing();
        await _node.SiteValueSets.OpenAsync(set, options).WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        return new SiteValues<T>(_node, set, options ?? new());
    }

    /// <summary>Lists the sites by name. The list is empty unless this is a node of the hub.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<IReadOnlyList<SiteStatus>> ListAsync(
        CancellationToken cancellationToken = default)
    {
        if (!_node.HubTopics.Sites.Any())
        {
            return [];
        }

        // The backlogs come first, so that they count nothing newer than a site's last message.
        var backlogs = (await _node.BacklogsAsync(cancellationToken).ConfigureAwait(false))
            .ToLookup(consumer => consumer.Topic, consumer => consumer.Backlog);
        var sites = await _figures.ListAsync(cancellationToken).ConfigureAwait(false);
        return sites.ConvertAll(
            site => site with { Backlog = backlogs[site.Topic].MaxBy(b => b.Messages) });
    }
}
