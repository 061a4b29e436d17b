package main

// usage is the resources that a process has used. Unknown values are zero.
type usage struct {
	CPUSeconds float64 `json:"cpu_seconds"` // user and system time
	PeakBytes  int64   `json:"peak_bytes"`  // highest resident memory since the process started
	DiskBytes  int64   `json:"disk_bytes"`  // written to disks; without data that was removed before it was written
	// ReadBytes is what its system calls have read from files and sockets. DiskReadBytes is the part from disks.
	ReadBytes     int64 `json:"read_bytes"`
	DiskReadBytes int64 `json:"disk_read_bytes"`
	// SourceCPUSeconds is the CPU time of all processes of Postgres meanwhile. Only some workloads measure it.
	SourceCPUSeconds float64 `json:"source_cpu_seconds"`
}

// since returns the difference to an earlier usage of the same process. The peak is that of u.
func (u usage) since(earlier usage) usage {
	u.CPUSeconds -= earlier.CPUSeconds
	u.DiskBytes -= earlier.DiskBytes
	u.ReadBytes -= earlier.ReadBytes
	u.DiskReadBytes -= earlier.DiskReadBytes
	u.SourceCPUSeconds -= earlier.SourceCPUSeconds
	return u
}
