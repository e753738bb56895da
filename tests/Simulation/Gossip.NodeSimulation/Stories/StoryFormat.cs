using System.Globalization;

namespace Gossip.NodeSimulation;

/// <summary>Reads and writes a story as lines of text. A # begins a comment.</summary>
internal static class StoryFormat
{
    public static string Write(Story story)
    {
        List<string> lines = [$"seed {story.Seed}", $"members {string.Join(' ', story.Members)}"];
        if (story.Sites.Count > 0)
        {
            lines.Add($"sites {string.Join(' ', story.Sites)}");
        }

        lines.AddRange(story.Features.Select(feature => $"feature {feature}"));
        lines.AddRange(story.Steps.Select(step => $"{step.At.TotalSeconds:F3} {step.Command}"));
        return string.Join('\n', lines) + '\n';
    }

    /// <exception cref="FormatException">Names the line that is wrong.</exception>
    public static Story Parse(string text)
    {
        var story = new Story();
        foreach (var (index, line) in text.ReplaceLineEndings("\n").Split('\n').Index())
        {
            var content = line.Split('#')[0].Trim();
            try
            {
                story = content.Length == 0 ? story : AddLine(story, Command.Parse(content));
            }
            catch (Exception e) when (e is FormatException or OverflowException)
            {
                throw new FormatException($"Line {index + 1} ({content}): {e.Message}", e);
            }
        }

        return story.Members.Count > 0
            ? story with { Steps = [.. story.Steps.OrderBy(step => step.At)] }
            : throw new FormatException("The story needs a line such as 'members A B'.");
    }

    private static Story AddLine(Story story, Command line)
    {
        var rest = Command.Parse(string.Join(' ', line.Arguments));
        return line.Name switch
        {
            "seed" => story with { Seed = long.Parse(rest.Name, CultureInfo.InvariantCulture) },
            "members" => story with { Members = line.Arguments },
            "sites" => story with { Sites = line.Arguments },
            "feature" when !Feature.CreateAll().Any(feature => feature.Name == rest.Name) =>
                throw new FormatException($"There is no feature '{rest.Name}'."),
            "feature" => story with { Features = [.. story.Features, rest] },
            "expect" => story with { Expected = [.. story.Expected, KnownFault.Parse(rest)] },
            _ => story with { Steps = [.. story.Steps, ParseStep(story, line.Name, rest)] },
        };
    }

    private static Step ParseStep(Story story, string time, Command command)
    {
        if (!decimal.TryParse(
            time, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds))
        {
            throw new FormatException(
                "A line begins with seed, members, sites, feature, expect or a time in seconds.");
        }

        var step = new Step(((double)seconds).Seconds(), command);
        if (step.Feature is null)
        {
            _ = Fault.Get(command.Name);
        }
        else if (!story.Features.Any(feature => feature.Name == step.Feature))
        {
            throw new FormatException($"The line 'feature {step.Feature}' must come first.");
        }

        return step;
    }
}
