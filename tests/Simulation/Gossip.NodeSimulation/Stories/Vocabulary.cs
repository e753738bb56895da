using System.Text.RegularExpressions;

namespace Gossip.NodeSimulation;

/// <summary>
/// Finds typing errors in a story, which would otherwise test nothing without saying so. It learns
/// the valid steps and arguments from generated stories, so features need not declare them.
/// </summary>
internal static partial class Vocabulary
{
    /// <summary>Enough for the rarest argument to occur many times.</summary>
    private const int SampleSeeds = 400;

    private static readonly Lazy<ILookup<string, string>> Shapes = new(() => Enumerable
        .Range(1, SampleSeeds)
        .Select(seed => StoryGenerator.Unrestricted.Generate(seed))
        .Concat(Enumerable.Range(1, 40).Select(seed => StoryGenerator.Optional.Generate(seed)))
        .SelectMany(story => story.Steps.Select(step => step.Command).Concat(story.Features))

        // The checks of random faults do not allow for it, so only saved stories have it.
        .Append(Command.Parse("fleet hub-keep=10"))
        .SelectMany(command => command.Arguments.Append("").Select(a => (command.Name, ShapeOf(a))))
        .Distinct()
        .ToLookup(pair => pair.Name, pair => pair.Item2));

    /// <summary>Every fault takes these, although seeds combine only some of them.</summary>
    private static readonly string[] TriggerShapes =
        [.. Enum.GetValues<Moment>().Select(moment => $"on={Triggers.NameOf(moment)}"), "after=N"];

    /// <exception cref="FormatException">Names the step that is wrong.</exception>
    public static Story Check(Story story)
    {
        foreach (var command in story.Features.Concat(story.Steps.Select(step => step.Command)))
        {
            var shapes = Shapes.Value[command.Name].ToList();
            if (shapes.Count == 0)
            {
                throw command.Unknown();
            }

            if (Fault.All.Any(fault => fault.Name == command.Name))
            {
                shapes = [.. shapes.Union(TriggerShapes)];
            }

            if (command.Arguments.FirstOrDefault(a => !shapes.Contains(ShapeOf(a))) is { } wrong)
            {
                throw new FormatException(
                    $"'{command}' cannot have '{wrong}'. It takes: {string.Join(' ', shapes)}");
            }
        }

        return story;
    }

    private static string ShapeOf(string argument) =>
        Number().Replace(Nodes().Replace(argument, "NODES"), "N");

    [GeneratedRegex(@"-?\d+(\.\d+)?")]
    private static partial Regex Number();

    [GeneratedRegex("[A-Z](,[A-Z])*")]
    private static partial Regex Nodes();
}
