using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Actors.Features.Delayed.Recurring;

namespace Gossip.Host.Configuration;

/// <summary>An element of <c>recurring-messages</c>.</summary>
/// <param name="Declared">The message that it declares.</param>
/// <param name="Shown">The element as a file would have it.</param>
internal sealed record RecurringSetting(Recurrence Declared, string Shown)
{
    public static readonly SettingType Type = SettingTypes.Of<RecurringSetting>(
        "{ name = NAME, cron = \"EXPRESSION\", topic = TOPIC, … }",
        text => Read(SettingType.SplitFields(text, "name")),
        setting => setting.Shown) with
    {
        FromFields = Read,
    };

    private const string Placeholder = "{at}";

    private static readonly string[] Keys =
        ["name", "cron", "topic", "time-zone", "message", "content-type", "subject", "max-missed"];

    private static RecurringSetting Read(IEnumerable<(string Key, string? Value)> fields)
    {
        // As in a file, the last value of a repeated key applies.
        var values = fields.GroupBy(f => f.Key).Select(same => same.Last()).ToDictionary();
        var pairs = values.Select(f => $"{f.Key} = {SettingTypes.Quote(f.Value ?? "…")}");
        var shown = $"{{ {string.Join(", ", pairs)} }}";
        try
        {
            return new(Declare(values), shown);
        }
        catch (Exception e) when (e is FormatException or GossipException)
        {
            throw new InvalidElementException(shown, SettingTypes.Refused(e.Message));
        }
    }

    private static Recurrence Declare(Dictionary<string, string?> values)
    {
        if (values.Keys.Except(Keys).FirstOrDefault() is { } unknown)
        {
            throw new FormatException(
                $"The key '{unknown}' is unknown. The keys are {string.Join(", ", Keys)}.");
        }

        var options = new RecurringMessageOptions
        {
            TimeZone = Find("time-zone") is { } zone ? ZoneNames.Find(zone) : TimeZoneInfo.Utc,
            Subject = Find("subject"),
            Headers = Find("content-type") is { } type
                ? new Dictionary<string, string> { ["content-type"] = type }
                : null,
        };
        if (Find("max-missed") is { } limit)
        {
            options = int.TryParse(limit, CultureInfo.InvariantCulture, out var count)
                ? options with { MaxMissed = count }
                : throw new FormatException("The value of max-missed must be a whole number.");
        }

        var template = Find("message") ?? Placeholder;
        return Recurrence.Create(
            Get("name"), Get("cron"), Get("topic"), at => Fill(template, at), options);

        string? Find(string key) => values.ContainsKey(key) ? Get(key) : null;

        string Get(string key) => values.GetValueOrDefault(key)
            ?? throw new FormatException($"It needs a text for '{key}'. Put the value in quotes.");
    }

    private static string Fill(string template, DateTimeOffset at) => template.Replace(
        Placeholder, CronSchedule.FormatUtc(at.ToUnixTimeMilliseconds()), StringComparison.Ordinal);
}
