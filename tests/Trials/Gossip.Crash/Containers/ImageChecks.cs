using static Gossip.Crash.ContainerTrialException;

namespace Gossip.Crash;

/// <summary>Starts single pods that differ from their manifest, beside the running ones.</summary>
internal sealed class ImageChecks(ContainerRig rig, Workload workload, PodSet pods)
{
    private const string Zone = "Europe/Oslo";

    public async Task RunAsync()
    {
        if (workload.IsApplication)
        {
            await RefuseUnknownZoneAsync();
            await StartWithZonesAsync();
        }
        else if (workload.HasDatabase)
        {
            await StartWithoutDirectoryAsync();
        }
    }

    /// <summary>In another image, the command's default directory is on the read-only root.
    /// </summary>
    private async Task StartWithoutDirectoryAsync()
    {
        rig.Note("default data directory on the read-only root");
        var pod = new Pod(rig, workload, "no-directory")
        {
            Options = ["--unsetenv=GOSSIP_DATA_DIRECTORY", "--workdir=/"],
        };
        await pods.AddPodAsync(pod);
        await ExpectInLogAsync(pod, "data     in the shared database");
    }

    private async Task RefuseUnknownZoneAsync()
    {
        rig.Note("named time zone without the files of the zones");
        var pod = new Pod(rig, workload, "no-zones") { Options = [$"--env=Zone={Zone}"] };
        ThrowUnless(await pod.RunToEndAsync() != 0, $"{pod.Name} has accepted {Zone}.");
        await ExpectInLogAsync(pod, "copy /usr/share/zoneinfo into the image");
        await pod.DeleteAsync();
    }

    /// <summary>The image follows the advice of that refusal.</summary>
    private async Task StartWithZonesAsync()
    {
        rig.Note("named time zone with the files of the zones");
        var pod = new Pod(rig, workload, "zones")
        {
            Image = "container-service:zones",
            Options = [$"--env=Zone={Zone}"],
        };
        await pods.AddPodAsync(pod);
        await ExpectInLogAsync(pod, Zone);
    }

    private Task ExpectInLogAsync(Pod pod, string text) => rig.UntilAsync(
        async () => (await pod.ReadLogAsync()).Contains(text, StringComparison.Ordinal),
        $"the log of {pod.Name} lacks '{text}'");
}
