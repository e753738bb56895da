namespace Gossip.Samples;

/// <summary>Asks whether a question happened before its answer on another node.</summary>
public static class CausalitySample
{
    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        await using var seed = await Samples.StartAsync(stop);
        await using var member = await Samples.StartAsync(stop, seed);
        await seed.PublishAsync("news", "Lunch?", cancellationToken: stop);
        var question = await member.SubscribeAsync<string>("news", cancellationToken: stop)
            .FirstAsync(stop);
        var answer = await member.PublishAsync("news", "Soup!", cancellationToken: stop);

        var causality = member;
        var order = await causality.CompareAsync("news", question.Id, answer.Id, stop);
        await output.WriteLineAsync($"{order}", stop);
    }
}
