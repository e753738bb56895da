using Gossip.Actors;
using Gossip.Mqtt.Topics;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class KeyPatternTests
{
    [Fact]
    public async Task A_pattern_lists_the_keys_that_its_filter_matches_also_after_changes()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var values = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt");
        var random = new Random(1);
        var keys = new SortedSet<string>(StringComparer.Ordinal);
        for (var round = 0; round < 3; round++)
        {
            var added = Enumerable.Range(0, 300).Select(_ => Join(["", "a", "a-", "b"]))
                .Where(key => key.Length > 0).ToList();
            var message = OutgoingMessage.Of("x"u8.ToArray());
            await values.WriteAsync(added.Select(key => LatestWrite.Put(key, message)));
            keys.UnionWith(added);
            await values.DeleteAsync(keys.Max!);
            keys.Remove(keys.Max!);
            for (var tries = 0; tries < 300; tries++)
            {
                var filter = Join(["", "a", "b", "+", "+", "+"]) + (tries % 2 == 0 ? "/#" : "");
                var first = await values.ListMatchingAsync(filter, limit: 2);
                var after = first is [.., var last] ? last.Key : null;
                var rest = await values.ListMatchingAsync(filter, after);
                Assert.Equal(
                    keys.Where(key => TopicFilter.Matches(filter, key)),
                    first.Concat(rest).Select(value => value.Key));
            }
        }

        string Join(string[] levels) =>
            string.Join('/', random.GetItems(levels, random.Next(1, random.Next(2, 12))));
    }
}
