import{a as o,b as r,c as m}from"./chunk-2QOQ7PBI.js";import"./chunk-OSIVVWWO.js";import"./app.js";export{r as ChangeDrain,m as DrainDialog,o as DrainWithReason};
