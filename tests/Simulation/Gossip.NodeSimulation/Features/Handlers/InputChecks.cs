using System.Text;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.NodeSimulation;

/// <summary>Checks that each input is handled, and that exactly the right ones are dead letters.
/// </summary>
internal sealed class InputChecks(HandlersFeature feature)
{
    private static readonly Situation Unsaved =
        new("handlers: unsaved changes made a dead letter");

    private readonly HashSet<HandlerInput> _listed = [];

    private World World => feature.World;

    public async Task AuditAsync(Instance instance)
    {
        foreach (var group in new[] { HandlersFeature.WithInbox, HandlersFeature.WithoutInbox })
        {
            await foreach (var letter in instance.Node.Groups.ReadDeadLettersAsync(group, group))
            {
                Check(feature.Inputs[Encoding.UTF8.GetString(letter.Copy.Value.Span)], letter);
            }
        }
    }

    public IEnumerable<Finding> FindUnmet() =>
        from input in feature.Inputs.Values
        where input.IsAcknowledged && !input.HasSucceeded && !_listed.Contains(input)
        where !World.Copies.WasDestroyed(input.Marker)

        // The only copy of a dead letter can be lost with a disk.
        where !((input.HasLeftUnsaved || input.WasRefused)
            && World.Accidents.Include(FaultKinds.DiskLoss))
        select input.HasLeftUnsaved
            ? feature.Describe("unsaved-acknowledged", $"{input} is no dead letter.")
            : feature.Describe("unhandled", $"{input} is neither handled nor a dead letter.");

    private void Check(HandlerInput input, GroupDeadLetter letter)
    {
        var isUnsaved =
            input.HasLeftUnsaved && letter.Error.Contains("UseInbox", StringComparison.Ordinal);
        World.Ledger.Count(Unsaved, _listed.Add(input) && isUnsaved);

        // Retries outlast every story, unless each failed attempt publishes something new.
        var hasFlooded =
            letter.Error.StartsWith(FailedOutputs.Explain(""), StringComparison.Ordinal);
        if (!isUnsaved && !(input.WasRefused && hasFlooded))
        {
            feature.Fail("wrong-dead-letter", $"{input} is a dead letter: {letter.Error}");
        }
    }
}
