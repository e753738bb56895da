using System.Globalization;

namespace Gossip.NodeSimulation;

/// <summary>A name with arguments, such as "messages.publish at=A n=3 id".</summary>
internal sealed record Command(string Name, IReadOnlyList<string> Arguments)
{
    /// <summary>The name without the prefix of its feature.</summary>
    public string Verb => Name[(Name.IndexOf('.') + 1)..];

    public static Command Parse(string text) =>
        text.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is [var name, .. var rest]
            ? new(name, rest)
            : throw new FormatException("A name is missing.");

    public bool Has(string key) => Find(key) is not null;

    /// <summary>Returns the value of an argument, which is empty for a flag; null without it.
    /// </summary>
    public string? Find(string key) => Arguments.Select(argument => argument.Split('=', 2))
        .Where(parts => parts[0] == key)
        .Select(parts => parts.ElementAtOrDefault(1) ?? "")
        .FirstOrDefault();

    public string Text(string key) =>
        Find(key) ?? throw new FormatException($"'{this}' needs the argument '{key}'.");

    public string[] List(string key) => Text(key).Split(',');

    /// <summary>Returns 0 if the argument is missing.</summary>
    public int Number(string key) => int.Parse(Find(key) ?? "0", CultureInfo.InvariantCulture);

    /// <summary>Reads seconds. Returns zero if the argument is missing.</summary>
    public TimeSpan Duration(string key) =>
        double.Parse(Find(key) ?? "0", CultureInfo.InvariantCulture).Seconds();

    /// <summary>The error for a verb that its feature does not have.</summary>
    public FormatException Unknown() => new($"There is no step '{Name}'.");

    public override string ToString() => string.Join(' ', [Name, .. Arguments]);
}
