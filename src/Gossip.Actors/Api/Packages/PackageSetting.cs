namespace Gossip.Actors.Api.Packages;

/// <summary>
/// A key of a <see cref="PackageSection{T}"/>, and its allowed values. The key
/// <c>keep-bytes</c> sets the property <c>KeepBytes</c>.
/// </summary>
internal sealed class PackageSetting
{
    private PackageSetting(string name, SettingType type) => Key = new(name, type);

    /// <summary>The key, such as <c>keep-bytes</c>.</summary>
    public string Name => Key.Name;

    internal OptionKey Key { get; }

    /// <summary>A <see cref="bool"/>.</summary>
    public static PackageSetting Switch(string name) => new(name, SettingTypes.Switch);

    /// <summary>An <see cref="int"/> in a range.</summary>
    public static PackageSetting Count(string name, int min, int max) =>
        new(name, SettingTypes.Count(min, max));

    /// <summary>A number of bytes, such as <c>2 GiB</c>, in a range.</summary>
    public static PackageSetting Size(string name, long min, long max) =>
        new(name, SettingTypes.Bytes(min, max));

    /// <summary>A size above which data is deleted. A small one needs a unit.</summary>
    public static PackageSetting Quota(string name, long min, long max) =>
        new(name, SettingTypes.Quota(min, max));

    /// <summary>A <see cref="TimeSpan"/> between two durations, such as <c>1 s</c>.</summary>
    public static PackageSetting Duration(string name, string min, string max) =>
        new(name, SettingTypes.Duration(min, max));

    /// <summary>A duration after which data is deleted. It needs a unit.</summary>
    public static PackageSetting Age(string name, string min, string max) =>
        new(name, SettingTypes.Age(min, max));

    /// <summary>The path of a file.</summary>
    public static PackageSetting File(string name) => new(name, SettingTypes.FileName);

    /// <summary>The name or the reference of a topic, as text.</summary>
    public static PackageSetting Topic(string name) => new(name, SettingTypes.Of<string>(
        SettingTypes.Topic.Expected, text => $"{SettingTypes.Topic.Parse(text)}",
        SettingTypes.Quote));

    /// <summary>A member of an enumeration, by its name.</summary>
    public static PackageSetting Choice<T>(string name)
        where T : struct, Enum
    {
        var words = Array.ConvertAll(Enum.GetNames<T>(), word => word.ToLowerInvariant());
        var expected = $"{string.Join(", ", words[..^1])} or {words[^1]}";
        return new(name, SettingTypes.OneOf(expected, [.. words.Zip(Enum.GetValues<T>())]) with
        {
            Refusal = value => Enum.IsDefined((T)value!) ? null : $"must be {expected}",
        });
    }

    /// <summary>A read-only list.</summary>
    /// <param name="name">The key.</param>
    /// <param name="expected">Describes an element in an error message.</param>
    /// <param name="parse">Returns null for an invalid element.</param>
    public static PackageSetting List<T>(string name, string expected, Func<string, T?> parse)
        where T : class => new(name, SettingTypes.ListOf<T>(
        SettingTypes.Of<T>(expected, parse, element => SettingTypes.Quote($"{element}"))) with
        {
            Refusal = texts => ((IEnumerable<string>)texts!).Where(text => parse(text) is null)
                .Select(text => $"must not contain '{text}', which is not {expected}")
                .FirstOrDefault(),
        });

    /// <summary>
    /// Explains why a value that was set in code is not allowed, or returns null. The elements of a
    /// list are passed as texts.
    /// </summary>
    public string? RefusalOf(object? value) => Key.Type.Refusal(value);

    /// <summary>Also allows null, and says what it means.</summary>
    public PackageSetting OrNull(string meaning) => new(Key.Name, Key.Type.OrNull(meaning));
}
