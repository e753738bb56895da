using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Features.MemberTopics;

/// <summary>
/// Joins the topics that the other instances of this node's application offer, or with
/// <see cref="TopicRef.AllOfMembers"/> those of all cluster members.
/// </summary>
internal sealed class MemberTopicsFeature(
    NodeFrame frame, TopicAdministration administration, LatestTopics latest) : IEffectRecipient
{
    /// <summary>
    /// The ordinary topics that this run has joined because of an offer. A peer enables latest
    /// values only in these, so that it cannot delete what somebody has chosen to keep here.
    /// </summary>
    private readonly HashSet<JoinedTopic> _copied = [];

    private readonly OfferedMemberTopics _offers = new();

    public static void Add(
        NodeFrame frame, TopicAdministration administration, LatestTopics latest)
    {
        if (frame.Node is { Options.JoinsMemberTopics: false, Self.Application: 0 })
        {
            return;
        }

        var topics = new MemberTopicsFeature(frame, administration, latest);
        frame.Roles.Add<IEffectRecipient>(topics);
        frame.Lifecycle.OnStart(StartStage.Peers, () => frame.Jobs.Start(new(
            "member-topics", "The node cannot join the topics of its cluster members",
            topics.JoinAllAsync)
        {
            Area = ProblemArea.Topic,
            NextChange = () => topics._offers.NextOffer,
        }));
    }

    public void Take(Effect effect)
    {
        if (effect is Effect.JoinMemberTopic offer)
        {
            _offers.Add(offer);
        }
    }

    /// <summary>An offer stays until it is settled, so a failure is followed by a retry.</summary>
    private async Task JoinAllAsync(CancellationToken stop)
    {
        foreach (var offer in _offers.All)
        {
            var topic = offer.Topic;
            var isNew = await administration.JoinMemberTopicAsync(topic, stop)
                .ConfigureAwait(false);
            if (isNew)
            {
                OfferLog.ReportJoined(frame.Node, topic.Name, offer.Sender);
            }

            if (frame.Topics.FindJoined(topic.Id) is { } joined
                && (isNew ? _copied.Add(joined) : _copied.Contains(joined))
                && offer.Latest is { } terms)
            {
                await EnableLatestAsync(topic, terms, stop).ConfigureAwait(false);
                _copied.Remove(joined);
            }

            _offers.Remove(offer);
        }
    }

    /// <summary>
    /// In an ordinary topic, retention would delete values that are old but still the latest, and
    /// nothing would delete those that are replaced.
    /// </summary>
    private async Task EnableLatestAsync(TopicRef topic, LatestTerms terms, CancellationToken stop)
    {
        LatestOptions options = new()
        {
            Keep = terms.Keep,
            KeepBytes = terms.KeepBytes,
            KeepDeletions = terms.KeepDeletions,

            // The sender offers its terms only after its own check.
            AllowMessagesWithoutKey = true,
        };
        try
        {
            if (latest.Find(topic.Id) is null)
            {
                await latest.OpenAsync(topic, options, stop).ConfigureAwait(false);
            }
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.LatestTopicConflict)
        {
            // A topic actor or an entity of this instance needs all of the messages.
        }
    }
}
