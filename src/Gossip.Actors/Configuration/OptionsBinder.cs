using System.Globalization;

namespace Gossip.Actors.Configuration;

/// <summary>
/// Reads <see cref="GossipOptions"/> from an application's configuration. Nothing is ignored: every
/// unknown key and every invalid value is reported, all in one exception.
/// </summary>
internal sealed class OptionsBinder
{
    /// <summary>More errors than these mean that the wrong section was passed.</summary>
    private const int ErrorsShown = 20;

    private static readonly Dictionary<string, OptionKey> Keys =
        OptionKeys.All.ToDictionary(key => Normalize(key.Name));

    private static readonly HashSet<string> Sections =
    [
        .. Keys.Keys.Select(key => key.Split('.')).Where(path => path.Length > 1)
            .Select(path => path[0]),
    ];

    private readonly bool _isHocon;
    private readonly SettingNode _root;
    private readonly Dictionary<OptionKey, (string Path, string Value)> _set = [];
    private readonly List<string> _errors = [];
    private readonly List<string> _warnings = [];
    private GossipOptions _options;

    private OptionsBinder(SettingNode root, bool isHocon, GossipOptions defaults) =>
        (_root, _isHocon, _options) = (root, isHocon, defaults);

    /// <param name="root">The section with the settings.</param>
    /// <param name="isHocon">Whether it is HOCON, and not a .NET configuration.</param>
    /// <param name="defaults">
    /// Options for what the section does not set. If null, the section must exist: a misspelled
    /// name would otherwise start a node that keeps nothing on disk.
    /// </param>
    /// <exception cref="GossipException">options-invalid.</exception>
    public static BoundOptions Bind(SettingNode root, bool isHocon, GossipOptions? defaults)
    {
        var binder = new OptionsBinder(root, isHocon, defaults ?? new());
        if (defaults is null && root.Children.Count == 0)
        {
            binder._errors.Add(isHocon
                ? "The HOCON has no settings in gossip { … }. Call AddHocon before WithGossip."
                : $"The configuration section '{root.Path}' is missing or empty. Check its name, "
                    + "and that appsettings.json is in the application's content root.");
        }

        binder.BindSection(root, "");
        var errors = binder._errors;
        return errors.Count == 0
            ? new(binder._options, binder._warnings)
            : throw new GossipException("options-invalid", string.Join('\n', errors
                .Take(ErrorsShown)
                .Concat(errors.Count > ErrorsShown
                    ? [$"There are {errors.Count - ErrorsShown} more errors."]
                    : [])));
    }

    /// <summary>Writes a key as in appsettings.json: <c>Times:RoundInterval</c>.</summary>
    public static string DotNetName(string key) =>
        string.Join(':', key.Split('.').Select(SettingProperty<GossipOptions>.NameOf));

    /// <summary>DataDirectory, data-directory and DATA_DIRECTORY are the same key.</summary>
    private static string Normalize(string key) =>
        string.Concat(key.Where(c => c is not ('-' or '_'))).ToLowerInvariant();

    private void BindSection(SettingNode section, string prefix)
    {
        if (!string.IsNullOrEmpty(section.Value))
        {
            _errors.Add($"{section.Path}: expected a section with settings, found a value.");
        }

        foreach (var child in section.Children
            .OrderByDescending(child => Normalize(child.Key) == OptionKeys.Preset.Name))
        {
            var name = prefix + Normalize(child.Key);
            if (Keys.TryGetValue(name, out var key))
            {
                Set(key, child);
            }
            else if (Sections.Contains(name))
            {
                BindSection(child, $"{name}.");
            }
            else if (OptionKeys.OfCommandOnly.Any(only => Normalize(only) == name))
            {
                _errors.Add($"{child.Path} is a setting of the gossip command and has no effect in "
                    + "an application. Remove it.");
            }
            else
            {
                _errors.Add(SpellingSuggestions.UnknownSetting(child.Path) + Suggest(name));
            }
        }
    }

    private string Suggest(string name)
    {
        if (_errors.Count >= ErrorsShown
            || SpellingSuggestions.Nearest(name, Keys.Keys.Concat(Sections)) is not { } nearest)
        {
            return "";
        }

        var key = Keys.GetValueOrDefault(nearest)?.Name ?? Keys
            .First(known => known.Key.StartsWith($"{nearest}.", StringComparison.Ordinal))
            .Value.Name.Split('.')[0];
        var path = _isHocon ? $"{_root.Path}.{key}" : $"{_root.Path}:{DotNetName(key)}";
        return $" Did you mean '{path.TrimStart(':')}'?";
    }

    private void Set(OptionKey key, SettingNode node)
    {
        try
        {
            var type = key.Type;
            var value = type.ToList is { } toList
                ? toList(ElementsOf(node).Select(text => Parse(type, text, node.Path)))
                : node.Children.Count > 0 ? throw new FormatException("found a list or a section")
                : type.IsNullable && IsNull(node.Value) ? null
                : Parse(type, node.Value, node.Path);

            // The sources of a .NET configuration override each other only under one spelling.
            var shown = type.Show(value);
            if (!_set.TryAdd(key, (node.Path, shown)) && _set[key].Value != shown)
            {
                _errors.Add($"{_set[key].Path} and {node.Path} set the same option to different "
                    + "values. Use one spelling everywhere.");
            }

            _options = new SettingProperty<GossipOptions>(key.Name).With(_options, value);
        }
        catch (FormatException e)
        {
            _errors.Add($"{node.Path}: expected {key.Type.Expected}; {e.Message}.");
        }
    }

    /// <summary>An environment variable cannot be null, so it has a word for that.</summary>
    private bool IsNull(string? text) =>
        text is null || (!_isHocon && text.ToLowerInvariant() is "none" or "null");

    private object Parse(SettingType type, string? text, string path)
    {
        if (text is null)
        {
            throw new FormatException("found no value");
        }

        // .NET reads a bare number as days and HOCON as milliseconds: a guess could delete entries.
        if (!_isHocon && type.IsDuration && Units.LacksUnit(text))
        {
            throw new FormatException($"'{text}' needs a unit: ms, s, m, h or d");
        }

        var value = type.Parse(text);
        if (type.Warning(text) is { } warning)
        {
            _warnings.Add($"{path}: {warning}");
        }

        return value;
    }

    private IEnumerable<string?> ElementsOf(SettingNode list)
    {
        if (string.IsNullOrEmpty(list.Value))
        {
            return list.Children
                .OrderBy(element => int.TryParse(
                    element.Key, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                    ? index
                    : throw new FormatException($"found the key '{element.Key}'"))
                .Select(TextOf);
        }

        if (list.Children.Count > 0)
        {
            _warnings.Add($"{list.Path} is set both as a list and as a single text, for example by "
                + "an environment variable. The text replaces the list.");
        }

        return SettingType.Split(list.Value);
    }

    /// <summary>
    /// The binder of .NET reads <c>{ "Topic": "orders", "Scope": "Region" }</c>, so this one does.
    /// </summary>
    private static string? TextOf(SettingNode element) =>
        element.Children.OrderByDescending(field => Normalize(field.Key)).ToArray() switch
        {
            [] => element.Value,
            [var topic, var value] when Normalize(topic.Key) == "topic"
                && Normalize(value.Key) is "scope" or "method" => $"{topic.Value}={value.Value}",
            _ => throw new FormatException($"found a list or a section at index {element.Key}"),
        };
}

/// <summary>Options, and what to log about the configuration that they were read from.</summary>
internal sealed record BoundOptions(GossipOptions Options, IReadOnlyList<string> Warnings);
