using System.Text.RegularExpressions;
using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Checks that all ways to list keys agree with the reads of single keys.</summary>
internal sealed class ValueQueries(LatestFeature latest, Instance instance)
{
    /// <summary>Each pattern, with the keys that it selects as a regular expression.</summary>
    private static readonly (string Pattern, string Keys)[] Patterns =
    [
        ("#", ""), ("+", "^[^/]*$"), ("a/#", "^a(/|$)"), ("a/+", "^a/[^/]*$"),
        ("+/x", "^[^/]*/x$"), ("+/x/#", "^[^/]*/x(/|$)"), ("+/+/y", "^[^/]*/[^/]*/y$"),
    ];

    private readonly ILatestValues<string> _values = LatestFeature.GetValues(instance);

    public async Task CompareAsync()
    {
        var began = latest.World.Now;
        var before = await GetAllAsync();
        List<string> wrong = [];
        await CheckAsync("all keys", "", _values.ListAsync());
        await CheckAsync("a prefix", "^a/", _values.ListAsync("a/"));
        await CheckAsync("a watch", "^a", ReadFirstBatchAsync("a"));
        await CheckAsync("a page", "^a.", _values.ListAsync("a", "a", 2), 2);
        await CheckAsync("a late page", "^b", _values.ListAsync("b", "a"));
        await CheckAsync("a page of #", "^(?!a$)", _values.ListMatchingAsync("#", "a", 2), 2);
        await CheckAsync("a page of +/x", "^ab/x$", _values.ListMatchingAsync("+/x", "a/x", 1));
        foreach (var (pattern, keys) in Patterns)
        {
            await CheckAsync(pattern, keys, _values.ListMatchingAsync(pattern));
        }

        // If time has passed, a value can have come and gone.
        var after = await GetAllAsync();
        if (wrong.Count > 0 && before.SequenceEqual(after) && latest.World.Now == began)
        {
            latest.Fail("query-differs", $"{instance} has a wrong list for {wrong[0]}.");
        }

        async Task CheckAsync(
            string query, string keys, Task<IReadOnlyList<LatestValue<string>>> list,
            int limit = int.MaxValue)
        {
            var expected = before.Where(value => Regex.IsMatch(value.Key, keys)).Take(limit);
            if (!expected.SequenceEqual((await list).Select(Describe)))
            {
                wrong.Add(query);
            }
        }
    }

    private static (string Key, string Value) Describe(LatestValue<string> value) =>
        (value.Key, value.Value);

    private async Task<List<(string Key, string Value)>> GetAllAsync()
    {
        List<LatestValue<string>?> values = [];
        foreach (var key in latest.Writer.Keys.Order(StringComparer.Ordinal))
        {
            values.Add(await _values.GetAsync(key, instance.Stopping));
        }

        return [.. values.OfType<LatestValue<string>>().Select(Describe)];
    }

    private async Task<IReadOnlyList<LatestValue<string>>> ReadFirstBatchAsync(string prefix)
    {
        var batch = await _values.WatchBatchesAsync(prefix, instance.Stopping).FirstAsync();
        var values = batch.Where(change => change.IsInitial).Select(change => change.Current!);
        return [.. values.OrderBy(value => value.Key, StringComparer.Ordinal)];
    }
}
