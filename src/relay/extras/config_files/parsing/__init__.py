"""Read and write the files of `relay export` and `relay apply`."""
