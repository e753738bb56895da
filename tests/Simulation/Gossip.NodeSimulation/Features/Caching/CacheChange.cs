namespace Gossip.NodeSimulation.Caching;

/// <summary>A call that writes or invalidates entries. A write stores its own number.</summary>
internal sealed class CacheChange(int number, Command step, Instance author, TimeSpan began)
{
    public int Number => number;

    public Instance Author => author;

    public TimeSpan Began => began;

    /// <summary>Null if the call has not returned.</summary>
    public TimeSpan? Ended { get; set; }

    /// <summary>A value that a factory has computed does not outdate the others.</summary>
    public bool IsComputed => step.Verb == "load";

    public bool IsWarmUp => step.Has("warm-up");

    public bool IsWrite => step.Verb is "set" or "load";

    public bool IsRemovalOfKey => step.Verb is "remove" or "expire";

    public bool IsRemovalOfTag => step.Verb is "remove-tag" or "clear";

    /// <summary>The key "a1" has the tag "a".</summary>
    public static string TagOf(string key) => key[..1];

    public bool Covers(string key) =>
        step.Verb == "clear" || step.Find("key") == key || step.Find("tag") == TagOf(key);

    public bool Precedes(CacheChange other) => Ended < other.Began;

    public override string ToString() => $"'{step}' of {began.TotalSeconds:F3}";
}
