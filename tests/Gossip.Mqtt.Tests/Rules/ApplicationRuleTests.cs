using Gossip.Actors;
using Gossip.Actors.Messaging.Reading;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Safety;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Topics;
using Gossip.Samples.Manual;

namespace Gossip.Mqtt.Tests;

/// <summary>Where the rules of MQTT and those of Gossip's readers must agree.</summary>
public sealed class ApplicationRuleTests
{
    [Fact]
    public void A_selector_matches_the_same_names_as_its_filter()
    {
        var names = Paths("a", "", "b.c *").ToList();

        foreach (var filter in Paths("a", "", "b.c *", "+", "#").Where(MqttRights.IsValidFilter))
        {
            var selector = MqttNames.ToSelector(filter).ToFilter()!;
            Assert.Equal(
                names.Where(name => TopicFilter.Matches(filter, name)),
                names.Where(name => selector.Matches(
                    new(default, [new("subject", MqttNames.ToSubject(name)!)]))));
        }

        Assert.Equal(["a.>", "a", "*.b"], MqttNames.ToSelector("a/#", "+/b", "a").Subjects);

        static IEnumerable<string> Paths(params string[] levels) => levels
            .SelectMany(a => levels.SelectMany(b => levels.SelectMany(c =>
                new[] { a, $"{a}/{b}", $"{a}/{b}/{c}" })))
            .Where(path => path.Length > 0).Distinct();
    }

    [Fact]
    public void Invalid_names_and_filters_are_refused()
    {
        Assert.All(
            ["", "a/#/b", "a+", "$share/team/a", new string('x', 257)],
            filter => Assert.Throws<ArgumentException>(() => MqttNames.ToSelector("a", filter)));
        Assert.Throws<ArgumentException>(() => MqttNames.ToSelector());
        Assert.All(
            ["", "a/+", "#", "a\0", new string('x', 1025)],
            name => Assert.Throws<ArgumentException>(() => MqttNames.ToPublishOptions(name)));
        Assert.Null(MqttNames.Of(new Message<string>("") { Subject = "a/b" }));
    }

    /// <summary>If these changed, workers of two versions would pass over each other's messages.
    /// </summary>
    [Fact]
    public void Only_the_groups_of_shared_subscriptions_ignore_keys()
    {
        var group = SharedGroup.Of("$share/a/b");
        var keyed = new Payload(default, [new("partition-key", "a")]);

        Assert.True(Buckets.AreKeylessIn(group.Name));
        Assert.All(
            [group.KeyedName, "mqtt-spread-jobs", $"mqtt-spread-{new string('x', 32)}"],
            name => Assert.False(Buckets.AreKeylessIn(name)));
        Assert.Equal(48, Buckets.Of(new(new(1, 0, 0, 0)), 2, keyed, isKeyless: true));
    }

    /// <summary>In another bucket, the copy could be skipped although nobody got the original.
    /// </summary>
    [Fact]
    public void The_copy_of_a_withdrawn_message_has_the_bucket_of_its_original() =>
        Assert.All(Enumerable.Range(0, 20), index =>
        {
            var id = new MessageReference(new(new(1, 2, 3, 4)), index);
            var message = new Payload(default, [new("partition-key", "a")]);
            var copy = WithdrawnCopy.Of(message, id, default);

            Assert.Equal(
                Buckets.Of(id.Entry, index, message, isKeyless: true),
                Buckets.Of(new(new(5, 6, 7, 8)), 0, copy, isKeyless: true));
        });

    [Fact]
    public void A_worker_tells_the_others_that_it_accepts_messages_without_a_type()
    {
        var types = new MessageTypes();
        Assert.Throws<GossipException>(types.AcceptUntyped<Temperature>);
        var reader = new MessageReader<Temperature>(types.Add<Temperature>("temperature"));
        Assert.False(reader.SelectedTypes().Includes(null));

        types.AcceptUntyped<Temperature>();

        Assert.True(reader.SelectedTypes().Includes(null));
    }
}
