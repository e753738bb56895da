using Gossip.Actors.Api.Options.Keys;
using Gossip.Host.Configuration.Hocon;

namespace Gossip.Host.Configuration;

/// <summary>Configuration key: its path, its allowed values and the setting it changes.</summary>
/// <param name="name">Dotted path below gossip.</param>
/// <param name="type">Allowed values.</param>
/// <param name="owner">Path from the settings to the record that has the key.</param>
internal sealed class SettingKey(string name, SettingType type, string owner = "")
{
    private readonly SettingProperty<Settings> _property = new(owner + name);

    public SettingKey(OptionKey key)
        : this(key.Name, key.Type, $"{nameof(Settings.Options)}.")
    {
    }

    /// <summary>Dotted path from the root.</summary>
    public string Path { get; } = $"gossip.{name}";

    /// <summary>Allowed values, with the range.</summary>
    public string Expected => type.Expected;

    /// <inheritdoc cref="SettingType.Bounds"/>
    public (long Min, long Max)? Bounds => type.Bounds;

    /// <summary>Whether a variable's commas separate elements.</summary>
    public bool IsList => type.IsList;

    /// <summary>Whether a variable or a flag may say none.</summary>
    public bool IsNullable => type.IsNullable;

    /// <summary>Environment variable, such as GOSSIP_TIMES_ROUND_INTERVAL.</summary>
    public string Variable => OptionKey.VariableOf(name);

    /// <summary>Whether a word is a valid value, or a valid element of a list.</summary>
    public bool Accepts(string word) => type.Accepts(word);

    /// <exception cref="HoconException">The value is not allowed; names the key.</exception>
    public Settings Set(Settings settings, HoconValue value) =>
        _property.With(settings, Read(value));

    /// <summary>Explains the probable mistake in a valid value, if it has one.</summary>
    public IEnumerable<string> WarningsFor(HoconValue value) =>
        TextOf(value) is { } text && type.Warning(text) is { } warning
            ? [$"{value.Location}: {Path}: {warning}"]
            : [];

    /// <summary>Formats the current value as in a file.</summary>
    public string Show(Settings settings) => type.Show(_property.Get(settings));

    /// <summary>Returns the first settings, with this key's value from the second.</summary>
    public Settings Reset(Settings settings, Settings other) =>
        _property.With(settings, _property.Get(other));

    /// <summary>Counted before any is read: substitutions can produce very many.</summary>
    private IReadOnlyList<HoconValue> Elements(HoconValue value)
    {
        var elements = value switch
        {
            HoconValue.List list => list.Items,
            HoconValue.Object level when ValueConcatenation.Numbered(level.Fields) is { } fields =>
                [.. fields.Select(field => field.Value)],
            _ => throw Unexpected(value),
        };
        return elements.Count <= HoconLimits.ElementsMax
            ? elements
            : throw Mismatch(value,
                $"found {elements.Count} elements, but the limit is {HoconLimits.ElementsMax}");
    }

    private HoconException Mismatch(HoconValue value, string reason)
    {
        // A reason is either a clause, such as "found 2h", or whole sentences.
        var separator = reason is [>= 'A' and <= 'Z', ..] ? '.' : ';';
        return new(value.Location, $"{Path}: expected {Expected}{separator} {reason}.");
    }

    private HoconException Unexpected(HoconValue value) => Mismatch(value, value switch
    {
        HoconValue.List => "found a list",
        HoconValue.Object => "found an object { … }",
        HoconValue.Scalar scalar => $"found {scalar.Text}",
        _ => throw new System.Diagnostics.UnreachableException(),
    });

    private static string? TextOf(HoconValue value) =>
        value is HoconValue.Scalar { IsNull: false } scalar ? scalar.Text : null;

    private static IEnumerable<(string Key, string? Value)> FieldsOf(HoconValue.Object element) =>
        element.Fields
            .Where(field => field.Value.Value is not HoconValue.Scalar { IsNull: true })
            .Select(field => (field.Key, TextOf(field.Value.Value)));

    private object? Read(HoconValue value) =>
        type.ToList is { } toList ? toList(Elements(value).Select(Parse))
        : type.IsNullable && value is HoconValue.Scalar { IsNull: true } ? null
        : Parse(value);

    private object Parse(HoconValue value)
    {
        try
        {
            return value switch
            {
                HoconValue.Scalar { IsNull: false, Text: var text } => type.Parse(text),
                HoconValue.Object element when type.FromFields is { } read =>
                    read(FieldsOf(element)),
                _ => throw Unexpected(value),
            };
        }
        catch (InvalidElementException e)
        {
            throw new HoconException(value.Location, $"{Path}: {e.Message}.");
        }
        catch (FormatException e)
        {
            throw Mismatch(value, e.Message);
        }
    }
}
