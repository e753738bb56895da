using System.Text.RegularExpressions;

namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>
/// A cron expression that looks like one of Amazon EventBridge or Quartz. Both require a question
/// mark as the day or the weekday, and its position tells them apart.
/// </summary>
/// <param name="Origin">Names the scheduler, and how it reads an expression.</param>
/// <param name="Translation">The expression that means the same here.</param>
/// <param name="HasYear">Whether it selects years, which the translation cannot do.</param>
internal sealed partial record ForeignCron(string Origin, string Translation, bool HasYear)
{
    private const string EventBridge =
        "Amazon EventBridge, where the fields run from the minute to the year, and Sunday is 1";

    private const string Quartz = "Quartz, where Sunday is 1";
    private const string Either = "Quartz or Amazon EventBridge, where Sunday is 1";

    private static readonly string[] Weekdays = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

    public string Advice => $"It probably comes from {Origin}. If so, write '{Translation}'."
        + (HasYear ? " An expression cannot select years." : "");

    /// <summary>Returns null if neither scheduler can be the origin.</summary>
    public static ForeignCron? Recognize(string expression)
    {
        var fields = Wrapper().Replace(expression, "$1").Split(' ');
        return fields switch
        {
            [_, _, "?", _, _] => Translate(Either, fields, []),
            [_, _, "?", _, _, _] or [_, _, _, _, "?", _] =>
                Translate(EventBridge, fields[..5], fields[5..]),
            [_, _, _, "?", _, _, ..] or [_, _, _, _, _, "?", ..] =>
                Translate(Quartz, fields[..6], fields[6..]),
            _ => null,
        };
    }

    private static ForeignCron? Translate(string origin, string[] fields, string[] year)
    {
        // Neither scheduler has a weekday 0.
        if (fields[^1].Contains('0', StringComparison.Ordinal))
        {
            return null;
        }

        var translation = string.Join(' ', [.. fields[..^1], TranslateWeekdays(fields[^1])]);
        return new(origin, translation.Replace('?', '*'), HasYear: year is not ([] or ["*"]));
    }

    /// <summary>Their week ends on Saturday, whereas a step would also reach Sunday here.</summary>
    private static string TranslateWeekdays(string field)
    {
        var named = WeekdayNumber().Replace(field, number => Weekdays[number.Value[0] - '1']);
        return named is "L" ? Weekdays[^1] : StartOfStep().Replace(named, $"$0-{Weekdays[^1]}");
    }

    [GeneratedRegex(@"^cron\((.*)\)$")]
    private static partial Regex Wrapper();

    [GeneratedRegex("(?<![/#])[1-7]")]
    private static partial Regex WeekdayNumber();

    [GeneratedRegex("(?<=^|,)[A-Za-z]{3}(?=/)")]
    private static partial Regex StartOfStep();
}
