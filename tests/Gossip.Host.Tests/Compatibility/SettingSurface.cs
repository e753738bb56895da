using System.Reflection;
using Gossip.Host.Configuration;
using Gossip.Host.Configuration.Hocon;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Lists settings, the keywords that they accept, and environment variables.</summary>
internal static class SettingSurface
{
    /// <summary>Switches accept these synonyms, which their descriptions do not name.</summary>
    private static readonly string[] SwitchWords = ["true", "yes", "on", "false", "no", "off"];

    private static readonly SourceLocation Location = new(new("test", false), 1, 1);

    public static IEnumerable<string> List() =>
        [.. Schema.Keys.SelectMany(Describe), .. OtherVariables(), .. Presets()];

    private static IEnumerable<string> Describe(SettingKey key)
    {
        yield return key.Path;
        if (IsRead(key.Variable))
        {
            yield return $"variable {key.Variable}{(key.IsList ? " (list)" : "")}";
        }

        if (Accepts(key, "null", LiteralKind.Null))
        {
            yield return $"{key.Path} = null";
        }

        // A setting that accepts any text has no keywords.
        if (!Accepts(key, "arbitrary", LiteralKind.Text))
        {
            var words = key.Expected.Split(' ', ',').Where(word => word is [>= 'a' and <= 'z', ..]);
            foreach (var word in words.Union(SwitchWords)
                .Where(word => Accepts(key, word, LiteralKind.Text)))
            {
                yield return $"{key.Path} = {word}";
            }
        }
    }

    private static bool IsRead(string variable) => EnvironmentAndFlags
        .OfEnvironment(new Dictionary<string, string> { [variable] = "1" }, _ => { })
        .Fields.Count > 0;

    private static bool Accepts(SettingKey key, string text, LiteralKind kind)
    {
        try
        {
            key.Set(new(new(), ""), new HoconValue.Scalar(text, kind, Location));
            return true;
        }
        catch (HoconException)
        {
            return false;
        }
    }

    /// <summary>
    /// Variables that are not settings are constants of <see cref="EnvironmentNames"/>, or
    /// constants named <c>…Variable</c>.
    /// </summary>
    private static IEnumerable<string> OtherVariables() =>
        from type in typeof(Schema).Assembly.GetTypes()
        from field in type.GetFields(
            BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
        where field.IsLiteral && (type == typeof(EnvironmentNames)
            || field.Name.EndsWith("Variable", StringComparison.Ordinal))
        select $"variable {field.GetRawConstantValue()}";

    private static IEnumerable<string> Presets() =>
        from name in typeof(Schema).Assembly.GetManifestResourceNames()
        where name.EndsWith(".conf", StringComparison.Ordinal)
        select $"include classpath(\"{name}\")";
}
