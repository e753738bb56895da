using Gossip.Actors.Api.Options.Keys;
using Gossip.Host.Configuration.Hocon;

namespace Gossip.Host.Configuration;

/// <summary>
/// Binds a configuration to settings. Unknown keys, invalid values and values that conflict are
/// reported; the rest is still bound, so that all errors are found.
/// </summary>
internal sealed class SettingsBinder(Action<HoconException> report)
{
    private const string ReferenceFile = "reference.conf";

    private readonly Dictionary<string, SourceLocation> _set = new(StringComparer.Ordinal);
    private readonly List<string> _notes = [];
    private int _unknown;

    public Settings Settings { get; private set; } = new(new(), "");

    public IReadOnlyDictionary<string, SourceLocation> Origins => _set;

    /// <summary>Warnings about likely mistakes.</summary>
    public IReadOnlyList<string> Notes => _notes;

    public void Apply(HoconValue.Field? gossip)
    {
        if (gossip is not null)
        {
            Apply("gossip", gossip);
        }

        foreach (var refusal in Settings.Refusals())
        {
            Refuse(refusal);
        }
    }

    /// <summary>A shared database has its own defaults, and makes a seed unnecessary.</summary>
    private static bool IsReplacedBySeat(SettingKey key, HoconValue.Field field) =>
        key.Path is "gossip.listen" or "gossip.bootstrap" or "gossip.cluster"
        && (field.Location.Source.Name == ReferenceFile
            || NodeRole.IsLayer(field.Location.Source.Name));

    private void Apply(string path, HoconValue.Field field)
    {
        if (Schema.ByPath.TryGetValue(path, out var key))
        {
            Set(key, field);
        }
        else if (path != "gossip" && !Schema.Sections.Contains(path))
        {
            // Suggestions take time to compute: only the first errors get one.
            var meant = ++_unknown <= HoconLimits.ErrorsMax
                ? SpellingSuggestions.NearestSetting(path, Schema.ByPath.Keys)
                : null;
            report(new(field.Location, SpellingSuggestions.UnknownSetting(path)
                + SpellingSuggestions.DidYouMean(meant)
                + " To list all settings, run gossip config reference."));
        }
        else if (field.Value is HoconValue.Object section)
        {
            foreach (var (name, inner) in section.Fields)
            {
                Apply($"{path}.{PathReader.Show([name])}", inner);
            }
        }
        else
        {
            report(new(field.Value.Location,
                $"{path}: expected a section, {path} {{ … }}, but found a single value or a "
                + "list."));
        }
    }

    private void Set(SettingKey key, HoconValue.Field field)
    {
        if (field.Location.Source.Name == ReferenceFile && IsSetByPreset(key))
        {
            _set[key.Path] = _set[$"gossip.{OptionKeys.Preset.Name}"];
            return;
        }

        // Its default follows times.handler-stop-timeout, so it must not count as chosen.
        if (field.Location.Source.Name == ReferenceFile && key.Path == "gossip.times.stop-timeout")
        {
            _set[key.Path] = field.Value.Location;
            return;
        }

        if (Settings.Options.HasSeat && IsReplacedBySeat(key, field))
        {
            _set[key.Path] = _set[$"gossip.{OptionKeys.SharedDatabase.Name}"];
            return;
        }

        try
        {
            Settings = key.Set(Settings, field.Value);
            _set[key.Path] = field.Value.Location;
            _notes.AddRange(key.WarningsFor(field.Value));
        }
        catch (HoconException e)
        {
            report(e);
        }
    }

    /// <summary>
    /// Reports a refusal by the options at the key that it begins with. If that key has its
    /// default, another setting conflicts with it: the one without which nothing is refused.
    /// </summary>
    private void Refuse(string refusal)
    {
        var name = refusal.Split(':')[0];
        var key = Schema.Keys.FirstOrDefault(k =>
            k.Path.EndsWith($".{name}", StringComparison.Ordinal));
        var withPath = key?.Path[..^name.Length] + refusal;
        if (key is not null && IsOwn(key))
        {
            report(new(_set[key.Path], $"{withPath}."));
            return;
        }

        var defaults = new Settings(new(), Settings.Api);
        var cause = Schema.Keys.Where(IsOwn).FirstOrDefault(k =>
            !k.Reset(Settings, defaults).Refusals().Any(r => r == refusal));
        report(cause is null
            ? new(new(new("settings", false), 1, 1), $"{refusal}.")
            : new(_set[cause.Path],
                $"{cause.Path} = {cause.Show(Settings)} conflicts with {withPath}."));
    }

    /// <summary>The preset is the first key of reference.conf, so it is bound first.</summary>
    private bool IsSetByPreset(SettingKey key) =>
        key.Show(new(new() { Preset = Settings.Options.Preset }, "")) != key.Show(new(new(), ""));

    private bool IsOwn(SettingKey key) =>
        _set.TryGetValue(key.Path, out var place) && place.Source.Name != ReferenceFile;
}
