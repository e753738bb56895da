using System.Collections.Concurrent;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Features.Fleets;

/// <summary>
/// Keeps the sets of latest values complete, and opts the node in to each of their topics.
/// Otherwise, retention would delete the current values of a topic that no application has opened.
/// </summary>
internal sealed class SiteValueSets(
    NodeContext node, CarriedTopics topics, HubTopics hub, SiteRoster roster,
    SiteEnrolment enrolment, LatestTopics latest)
{
    private const string JobName = "site-values";

    /// <summary>A topic can also become a values topic when a policy changes.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, LatestOptions> _options = new();

    public void Start(NodeJobs jobs)
    {
        var job = new Job(JobName, "The node cannot keep the latest values of a site", OptInAsync)
        {
            Area = ProblemArea.Topic,
            Interval = Interval,
        };
        if (node.Options.IsSite || node.Options.Preset == GossipPreset.Hub)
        {
            jobs.Start(job with { NextChange = () => topics.NextJoin });
        }

        // This is a job of its own, because it waits while sites are being added.
        if (node.Options.Preset == GossipPreset.Hub)
        {
            jobs.Start(job with
            {
                Failure = "The hub cannot update the sets of latest values of its sites",
                Owner = "sets",
                Run = _ => Task.WhenAll(
                    InTurn.RunAsync(hub.Values, enrolment.RevokeRemovedAsync),
                    InTurn.RunAsync(enrolment.IncompleteSets, enrolment.CompleteSetAsync)),
            });
        }
    }

    /// <summary>Whether a site has not been removed.</summary>
    public bool HasNodes(string site) => roster.HasNodes(site);

    /// <summary>
    /// Creates a set, and applies its options. It does not fail because of single sites, which the
    /// jobs report and retry.
    /// </summary>
    /// <exception cref="GossipException">options-invalid.</exception>
    public async Task OpenAsync(string set, LatestOptions? options)
    {
        if (node.Options.Preset != GossipPreset.Hub)
        {
            throw new GossipException(
                "options-invalid",
                "The values of all sites need a node with the preset hub. On a site, open the "
                + $"latest values of the topic '{FleetTopics.OwnValues(set)}' instead.");
        }

        if (options is not null)
        {
            _options[set] = options;
        }

        enrolment.NoteSet(set);
        await enrolment.CompleteSetAsync(set)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await InTurn.RunAsync(TopicsOf(set), topic => OpenAsync(topic, node.Stopping).AsTask())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Creates a site's topic at its first use, and then those of the other sites.
    /// </summary>
    /// <exception cref="GossipException">site-unknown, policy-refused, store-…, stopped.
    /// </exception>
    public async Task CreateAsync(ValuesLabel label)
    {
        await enrolment.CreateValuesTopicAsync(label).ConfigureAwait(false);
        await OpenAsync(label.Set, null).ConfigureAwait(false);
    }

    public bool IsInSet(TopicName topic, string set) =>
        ValuesLabel.Of(topic)?.Set == set && hub.IsValues(topic);

    public IEnumerable<JoinedTopic> TopicsOf(string set) =>
        topics.Joined.Where(topic => IsInSet(topic.Name, set));

    /// <summary>Returns the values of a topic, and opts in with the options of its set.</summary>
    /// <exception cref="GossipException">latest-topic-conflict, store-…, stopped.</exception>
    public async ValueTask<LatestTopic> FindOrOpenAsync(
        JoinedTopic topic, CancellationToken stop) =>
        latest.Find(topic.Id) ?? await OpenAsync(topic, stop).ConfigureAwait(false);

    private ValueTask<LatestTopic> OpenAsync(JoinedTopic topic, CancellationToken stop) =>
        latest.OpenAsync(
            new(topic.Id, topic.Name),
            _options.GetValueOrDefault(ValuesLabel.Of(topic.Name)!.Set) ?? new(),
            stop);

    private Task OptInAsync(CancellationToken stop) => InTurn.RunAsync(
        from topic in topics.Joined
        where hub.IsValues(topic.Name) && latest.Find(topic.Id) is null
            && topics.IsReady(topic.Name)
        select topic,
        topic => OpenAsync(topic, stop).AsTask());
}
