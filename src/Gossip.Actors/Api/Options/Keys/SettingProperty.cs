using System.Reflection;

namespace Gossip.Actors.Api.Options.Keys;

/// <summary>
/// The property of an immutable record that a key names: <c>times.round-interval</c> is
/// Times.RoundInterval.
/// </summary>
internal sealed class SettingProperty<TRoot>
    where TRoot : class
{
    private static readonly MethodInfo Clone = typeof(object).GetMethod(
        "MemberwiseClone", BindingFlags.Instance | BindingFlags.NonPublic)!;

    private readonly List<PropertyInfo> _path = [];

    public SettingProperty(string key)
    {
        foreach (var name in key.Split('.').Select(NameOf))
        {
            var owner = _path is [.., var last] ? last.PropertyType : typeof(TRoot);
            _path.Add(owner.GetProperty(name)
                ?? throw new ArgumentException($"No option has the key {key}.", nameof(key)));
        }
    }

    public object? Get(TRoot settings) =>
        _path.Aggregate((object?)settings, (owner, property) => property.GetValue(owner));

    /// <summary>Returns settings that differ in this property only.</summary>
    public TRoot With(TRoot settings, object? value) => (TRoot)With(settings, 0, value);

    private object With(object owner, int depth, object? value)
    {
        var property = _path[depth];
        var copy = Clone.Invoke(owner, null)!;
        property.SetValue(copy, depth < _path.Count - 1
            ? With(property.GetValue(owner)!, depth + 1, value)
            : value is long size && property.PropertyType == typeof(int) ? (int)size
            : value);
        return copy;
    }

    public static string NameOf(string word) => string.Concat(
        word.Split('-').Select(part => $"{char.ToUpperInvariant(part[0])}{part[1..]}"));
}
