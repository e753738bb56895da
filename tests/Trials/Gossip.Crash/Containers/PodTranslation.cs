using System.Globalization;

namespace Gossip.Crash;

/// <summary>Translates a manifest's pod into options of <c>podman run</c>.</summary>
internal sealed class PodTranslation(ContainerRig rig, Manifest manifest, string pod)
{
    private readonly Manifest.PodSecurity _identity = manifest.Pod.SecurityContext;

    private string Group => $"{_identity.FsGroup ?? 0}";

    /// <summary>Also creates the volumes that do not exist yet.</summary>
    public async Task<List<string>> TranslateAsync()
    {
        List<string> options = [$"--hostname={pod}", .. ListSecurity(), .. ListLimits()];
        options.AddRange(ListVariables());
        if (manifest.Spec.ServiceName is { } service)
        {
            // As with a headless service, the name stands for all pods, whether ready or not.
            options.Add($"--network-alias={service}");
        }

        foreach (var mount in manifest.Container.VolumeMounts ?? [])
        {
            var source = await CreateSourceAsync(mount);
            options.Add($"--volume={source}:{mount.MountPath}:{(mount.ReadOnly ? "ro" : "rw")}");
        }

        return options;
    }

    private IEnumerable<string> ListSecurity()
    {
        var security = manifest.Container.SecurityContext;
        if (_identity.SeccompProfile.Type != "RuntimeDefault")
        {
            throw new NotSupportedException("Only Podman's default seccomp profile is translated.");
        }

        yield return $"--user={_identity.RunAsUser}:{_identity.RunAsGroup}";
        yield return $"--group-add={_identity.FsGroup ?? _identity.RunAsGroup}";
        yield return $"--cap-drop={string.Join(',', security.Capabilities.Drop)}";
        yield return $"--read-only={security.ReadOnlyRootFilesystem}";
        if (!security.AllowPrivilegeEscalation)
        {
            yield return "--security-opt=no-new-privileges";
        }

        // Unlike Kubernetes, Podman would add a writable /tmp, and the user to /etc/passwd.
        yield return "--read-only-tmpfs=false";
        yield return "--passwd=false";
    }

    private IEnumerable<string> ListLimits()
    {
        var limits = manifest.Container.Resources.Limits;

        // Podman's units are binary, and its limit of swap includes the memory.
        var memory = limits.Memory.TrimEnd('i');
        yield return $"--memory={memory}";
        yield return $"--memory-swap={memory}";
        if (limits.Cpu is { } cpu)
        {
            var cores = decimal.Parse(cpu.TrimEnd('m'), CultureInfo.InvariantCulture);
            cores /= cpu.EndsWith('m') ? 1000 : 1;
            yield return string.Create(CultureInfo.InvariantCulture, $"--cpus={cores}");
        }
    }

    private IEnumerable<string> ListVariables()
    {
        Dictionary<string, string> earlier = [];
        foreach (var variable in manifest.Container.Env)
        {
            earlier[variable.Name] = variable switch
            {
                { Value: { } value } => earlier.Aggregate(value, Expand),
                { ValueFrom.FieldRef.FieldPath: "metadata.name" } => pod,
                { ValueFrom.SecretKeyRef: { } secret } => rig.Secrets[secret.Name][secret.Key],
                _ => throw new NotSupportedException($"{variable} is not translated."),
            };
            yield return $"--env={variable.Name}={earlier[variable.Name]}";
        }

        static string Expand(string text, KeyValuePair<string, string> variable) =>
            text.Replace($"$({variable.Key})", variable.Value, StringComparison.Ordinal);
    }

    /// <summary>Gives a folder the owner and the mode that the kubelet would give it.</summary>
    private async Task<string> CreateSourceAsync(Manifest.Mount mount)
    {
        var volume = manifest.Pod.Volumes?.SingleOrDefault(volume => volume.Name == mount.Name);
        var root = Path.Combine(rig.VolumesOf(pod), mount.Name);
        var source = Path.Combine(root, mount.SubPath ?? "");
        var isNew = !Directory.Exists(root);
        var mode = volume switch
        {
            null => "2775", // A claim.
            { Secret: not null } => "3777",
            _ => "2777",
        };
        await Tool.RunAsync("install", "-d", "-g", Group, "-m", mode, root, source);
        if (isNew && volume?.Secret is { } secret)
        {
            await WriteAsync(secret, root);
        }

        return source;
    }

    /// <summary>The kubelet puts the files behind two links, so that it can replace them at once.
    /// </summary>
    private async Task WriteAsync(Manifest.SecretVolume secret, string root)
    {
        var folder = Path.Combine(root, "..current");
        await Tool.RunAsync("install", "-d", "-g", Group, "-m", "2755", folder);
        Directory.CreateSymbolicLink(Path.Combine(root, "..data"), "..current");
        foreach (var (key, value) in rig.Secrets[secret.SecretName])
        {
            var file = Path.Combine(folder, key);
            await File.WriteAllTextAsync(file, value);
            await Tool.RunAsync("chmod", Convert.ToString(secret.DefaultMode, 8), file);
            File.CreateSymbolicLink(Path.Combine(root, key), $"..data/{key}");
        }
    }
}
