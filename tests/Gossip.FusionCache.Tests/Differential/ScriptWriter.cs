namespace Gossip.FusionCache.Tests.Differential;

#pragma warning disable CA5394 // A seed must always give the same script.
/// <summary>Writes the script of a seed. Even seeds have a distributed cache.</summary>
internal sealed class ScriptWriter(int seed)
{
    /// <summary>Most calls use a few keys, so that they affect each other.</summary>
    private const int CommonKeys = 6;

    private const int BurstKeys = 100;
    private const int CallsPerPhase = 12;

    private static readonly Verb[] KeyChanges = [Verb.Set, Verb.Remove, Verb.Expire];

    private static readonly Verb[] Changes =
        [.. KeyChanges, .. KeyChanges, Verb.RemoveByTag, Verb.Clear, Verb.ClearWithFailSafe];

    private static readonly Verb[] Reads =
    [
        Verb.GetOrSet, Verb.GetOrSet, Verb.GetOrSet, Verb.GetOrSetFailing, Verb.TryGet,
        Verb.GetOrDefault, Verb.TryGetThenSet,
    ];

    private readonly Random _random = new(seed);
    private readonly List<Step> _steps = [];
    private readonly List<int> _running = [];
    private int _instances;
    private int _values;

    public Script Write()
    {
        Action[] events = [AddStart, AddStop, AddJob, AddBurst];
        _random.Shuffle(events);
        foreach (var addEvent in events.Prepend(AddStart).Prepend(AddStart))
        {
            addEvent();
            AddLoads(CommonKeys);
            for (var call = 0; call < CallsPerPhase; call++)
            {
                var verb = Pick(Pick([Changes, Reads, Reads]));
                _steps.Add(new Calls(Pick(_running), [CallOf(verb, _random.Next(CommonKeys))]));
            }
        }

        AddLoads(CommonKeys);
        return new(seed, IsShared: seed % 2 == 0, HasFailSafe: Pick([true, false]), _steps);
    }

    private void AddStart()
    {
        var removal = CallOf(Verb.Remove, _random.Next(CommonKeys));
        var meanwhile = _running is [] ? null : Pick([null, new Calls(Pick(_running), [removal])]);
        _steps.Add(new Start(_instances, CallsOf(Verb.GetOrSet, CommonKeys), meanwhile));
        _running.Add(_instances++);
    }

    private void AddStop()
    {
        var instance = Pick(_running);
        _running.Remove(instance);
        _steps.Add(new Stop(instance, Pick([Ending.Stopped, Ending.Disposed])));
    }

    private void AddJob()
    {
        var change = CallOf(Pick(Changes), _random.Next(CommonKeys));
        _steps.Add(new Job(_instances++, change, Pick(Enum.GetValues<Ending>())));
    }

    private void AddBurst()
    {
        AddLoads(BurstKeys);
        _steps.Add(new Calls(Pick(_running), CallsOf(Pick(KeyChanges), BurstKeys - 10)));
        AddLoads(BurstKeys);
    }

    /// <summary>Each load offers a new value, so its result shows what the cache had.</summary>
    private void AddLoads(int keys) =>
        _steps.AddRange(_running.Select(each => new Calls(each, CallsOf(Verb.GetOrSet, keys))));

    private Call[] CallsOf(Verb verb, int keys) =>
        [.. Enumerable.Range(0, keys).Select(key => CallOf(verb, key))];

    private Call CallOf(Verb verb, int key) =>
        new(verb, key, ++_values, Pick(Enum.GetValues<Api>()), Pick([true, false]));

    private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];
}
#pragma warning restore CA5394
