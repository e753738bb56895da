using System.Collections;
using System.Globalization;

namespace Gossip.Actors.Api.Options.Keys;

/// <summary>
/// Reads <see cref="GossipOptions"/>, or the settings of another package, from an application's
/// configuration. Every unknown key and every invalid value is reported, all in one exception.
/// </summary>
internal sealed class OptionsBinder
{
    /// <summary>More errors than these mean that the wrong section was passed.</summary>
    private const int ErrorsShown = 20;

    private readonly bool _isHocon;
    private readonly SettingNode _root;
    private readonly Dictionary<string, OptionKey> _keys;
    private readonly HashSet<string> _sections;
    private readonly IReadOnlyList<string> _ofCommandOnly;
    private readonly Dictionary<OptionKey, (string Path, string Value)> _set = [];
    private readonly List<(OptionKey Key, object? Value)> _values = [];
    private readonly List<string> _errors = [];
    private readonly List<string> _warnings = [];

    private OptionsBinder(
        SettingNode root, bool isHocon, IEnumerable<OptionKey> keys,
        IReadOnlyList<string> ofCommandOnly)
    {
        (_root, _isHocon, _ofCommandOnly) = (root, isHocon, ofCommandOnly);
        _keys = keys.ToDictionary(key => Normalize(key.Name));
        _sections =
        [
            .. _keys.Keys.Select(key => key.Split('.')).Where(path => path.Length > 1)
                .Select(path => path[0]),
        ];
    }

    /// <summary>Reads the node's options. It leaves the section for MQTT to its package.</summary>
    /// <param name="root">The section with the settings.</param>
    /// <param name="isHocon">Whether it is HOCON, and not a .NET configuration.</param>
    /// <param name="defaults">
    /// Options for what the section does not set. If null, the section must exist: a misspelled
    /// name would otherwise start a node without any of its settings.
    /// </param>
    /// <exception cref="GossipException">options-invalid.</exception>
    public static BoundOptions Bind(SettingNode root, bool isHocon, GossipOptions? defaults)
    {
        var binder = new OptionsBinder(root, isHocon, OptionKeys.All, OptionKeys.OfCommandOnly);
        if (defaults is null && root.Children.Count == 0)
        {
            binder._errors.Add(isHocon
                ? "The HOCON has no settings in gossip { … }. Call AddHocon before WithGossip."
                : $"The configuration section '{root.Path}' is missing or empty. Check its name, "
                    + "and that appsettings.json is in the application's content root.");
        }

        binder.BindSection(root with { Children = [.. root.Children.Where(n => !IsMqtt(n))] }, "");
        var options = binder.ApplyTo(defaults ?? new());

        // A null in JSON is a placeholder, or the result of a lookup that has found nothing.
        var choosesMemory = root.Children.Any(node => (isHocon || node.Value is not null)
            && Normalize(node.Key) == Normalize(nameof(GossipOptions.DataDirectory))
            && binder.IsNull(node.Value));
        return new(
            choosesMemory ? options with { AllowInMemory = true } : options, binder._warnings);
    }

    /// <summary>Reads the settings of another package from its section.</summary>
    /// <exception cref="GossipException">options-invalid.</exception>
    public static (T Settings, IReadOnlyList<string> Warnings) Bind<T>(
        SettingNode section, bool isHocon, T defaults, IEnumerable<OptionKey> keys,
        IReadOnlyList<string> ofCommandOnly)
        where T : class
    {
        var binder = new OptionsBinder(section, isHocon, keys, ofCommandOnly);
        binder.BindSection(section, "");
        return (binder.ApplyTo(defaults), binder._warnings);
    }

    public static bool IsMqtt(SettingNode node) => Normalize(node.Key) == OptionKeys.MqttSection;

    /// <summary>Writes a key as in appsettings.json: <c>Times:RoundInterval</c>.</summary>
    public static string DotNetName(string key) =>
        string.Join(':', key.Split('.').Select(SettingProperty<GossipOptions>.NameOf));

    /// <summary>Names the options that differ, as in appsettings.json.</summary>
    public static IEnumerable<string> FindDifferences(GossipOptions one, GossipOptions other) =>
        from name in OptionKeys.All.Select(key => key.Name).Append("allow-in-memory")
        let property = new SettingProperty<GossipOptions>(name)
        let values = (property.Get(one), property.Get(other))
        where values is (IEnumerable first, IEnumerable second)
            ? !first.Cast<object>().SequenceEqual(second.Cast<object>())
            : !Equals(values.Item1, values.Item2)
        select DotNetName(name);

    /// <summary>DataDirectory, data-directory and DATA_DIRECTORY are the same key.</summary>
    public static string Normalize(string key) =>
        string.Concat(key.Where(c => c is not ('-' or '_'))).ToLowerInvariant();

    private T ApplyTo<T>(T defaults)
        where T : class => _errors.Count == 0
        ? _values.Aggregate(
            defaults, (all, next) => new SettingProperty<T>(next.Key.Name).With(all, next.Value))
        : throw new GossipException("options-invalid", string.Join('\n', _errors
            .Take(ErrorsShown)
            .Concat(_errors.Count > ErrorsShown
                ? [$"There are {_errors.Count - ErrorsShown} more errors."]
                : [])));

    private void BindSection(SettingNode section, string prefix)
    {
        if (!string.IsNullOrEmpty(section.Value))
        {
            _errors.Add($"{section.Path}: expected a section with settings, found a value.");
        }

        foreach (var child in section.Children
            .OrderByDescending(child => Normalize(child.Key) == OptionKeys.Preset.Name
                || Normalize(child.Key) == Normalize(OptionKeys.SharedDatabase.Name)))
        {
            var name = prefix + Normalize(child.Key);
            if (_keys.TryGetValue(name, out var key))
            {
                Set(key, child);
            }
            else if (_sections.Contains(name))
            {
                BindSection(child, $"{name}.");
            }
            else if (_ofCommandOnly.Any(only => Normalize(only) == name))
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
        var names = _keys.Keys.Concat(_sections);
        if (_errors.Count >= ErrorsShown
            || SpellingSuggestions.NearestSetting(name, names) is not { } nearest)
        {
            return "";
        }

        var key = _keys.GetValueOrDefault(nearest)?.Name ?? _keys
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
                ? toList(ElementsOf(type, node).Select(element => Read(type, element, node.Path)))
                : node.Children.Count > 0 ? throw new FormatException("found a list or a section")
                : type.IsNullable && IsNull(node.Value) ? null
                : Parse(type, node.Value, node.Path);

            // The sources of a .NET configuration override each other only under one spelling.
            var shown = value as string ?? type.Show(value);
            if (!_set.TryAdd(key, (node.Path, shown)) && _set[key].Value != shown)
            {
                _errors.Add($"{_set[key].Path} and {node.Path} set the same option to different "
                    + "values. Use one spelling everywhere.");
            }

            _values.Add((key, value));
        }
        catch (InvalidElementException e)
        {
            _errors.Add($"{node.Path}: {e.Message}.");
        }
        catch (FormatException e)
        {
            _errors.Add($"{node.Path}: expected {key.Type.Expected}; {e.Message}.");
        }
    }

    /// <summary>An environment variable cannot be null, so it has a word for that.</summary>
    private bool IsNull(string? text) =>
        text is null || (!_isHocon && text.ToLowerInvariant() is "none" or "null");

    private object Read(SettingType type, SettingNode element, string path)
    {
        if (type.FromFields is not { } read || element.Children.Count == 0)
        {
            return Parse(type, TextOf(element), path);
        }

        return read(element.Children
            .Where(field => field.Value is not null || field.Children.Count > 0)
            .Select(field => (field.Key, field.Value)));
    }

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

    private IEnumerable<SettingNode> ElementsOf(SettingType type, SettingNode list)
    {
        // A topic can be called none.
        if (list.Value is { } word && IsNull(word) && !type.Accepts(word))
        {
            return [];
        }

        if (string.IsNullOrEmpty(list.Value))
        {
            return list.Children
                .OrderBy(element => int.TryParse(
                    element.Key, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                    ? index
                    : throw new FormatException($"found the key '{element.Key}'"));
        }

        if (list.Children.Count > 0 && SettingType.Split(list.Value).Length > 0)
        {
            _warnings.Add($"{list.Path} is set both as a list and as a single text, for example by "
                + "an environment variable. The text replaces the list.");
        }

        return SettingType.Split(list.Value)
            .Select(text => list with { Value = text, Children = [] });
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
